import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeRepeatedServices } from '../../../../lib/services/compose/repeats.ts';
import { bundleOf } from '../samples.ts';

const files = { Dockerfile: 'FROM tools\nENTRYPOINT []\nCMD ["/bin/bash"]' };
const allOf = async (file: string) => {
  const { notes, results } = await bundleOf(file, { files });
  return [...notes, ...describeRepeatedServices(results.order)].join('\n');
};
const notesOf = (fields: string) => allOf(`services: { a: { ${fields} } }`);

const chanceOf = async (fields: string, name = 'a') =>
  (await bundleOf(`services: { ${name}: { ${fields} } }`, { files })).results.order?.mayEnd?.get(name);

describe('a service that may end on a laptop, and that Swarm repeats', () => {
  it('gets a note with the remedy', async () => {
    assert.match(await notesOf('image: a, restart: on-failure'), /again also after exit code 0.*condition: on-failure/);
    assert.match(await notesOf('build: .'), /^a only starts a shell.*`profiles`/);
    assert.match(await notesOf('image: node, entrypoint: [npm], ports: [5173]'), /^a only starts npm.*`profiles`/);
  });

  it('may end if it has no `restart`, and nothing shows that it stays up', async () => {
    for (const fields of [
      'image: busybox',
      'image: grafana/promtail',
      'image: a, command: ./unknown.sh',
      'image: a, command: "sh -c \'start-db && ./load\'"',
      'build: { dockerfile_inline: "FROM a\\nCMD ./report" }',
      'build: .',
    ]) {
      assert.equal(await chanceOf(fields), 'possibly', fields);
    }
    const shared =
      'services: { a: &a { image: a, command: seed, healthcheck: { test: ready } }, b: *a, c: { <<: *a, ports: [80] } }';
    assert.match(await allOf(shared), /^a, b: it stays ended.*$/);
  });

  it('is named with the remedy if its name or command suggests work that ends', async () => {
    for (const fields of [
      'image: acme/migrations',
      'image: a, command: php artisan queue:work --once',
      'build: ., command: seed',
    ])
      assert.match(await notesOf(fields), /^a: it stays ended.*add restart: always, or restart: "no" to/);
    assert.match(await allOf('services: { db-init: { image: a }, api: { image: a } }'), /^db-init: it stays ended.*$/);
  });

  it('is no worker, and no endless loop', async () => {
    for (const fields of [
      'image: a, command: php artisan queue:work',
      'image: a, command: php artisan schedule:work',
      'image: a, command: celery -A shop beat',
      'image: a, command: npm start',
      'image: a, command: node build/index.js',
      'image: a, command: "sh -c \'./migrate && gunicorn shop\'"',
      'image: a, command: "sh -c \'while true; do backup; sleep 1h; done\'"',
    ]) {
      assert.equal(await chanceOf(fields), undefined, fields);
    }
    assert.equal(await chanceOf('image: a, command: ./unknown.sh', 'import-worker'), undefined);
  });

  it('is no server, and none whose policy the files decide', async () => {
    for (const fields of [
      'image: a, restart: on-failure, ports: [80]',
      'image: a, restart: on-failure, deploy: { restart_policy: { condition: on-failure } }',
      'build: ., restart: "no"',
      'build: ., command: serve, restart: always',
      'image: node, entrypoint: [npm], command: start, ports: [80]',
      'image: a, command: run, expose: [80]',
      'image: a, command: run, deploy: { replicas: 2 }',
      'image: a, command: run, scale: 2',
      'image: rabbitmq:4',
      'image: a, command: run, healthcheck: { test: ready }',
      'image: a, command: run, environment: [API=http://a:80]',
      'build: { dockerfile_inline: "FROM a\\nEXPOSE 80\\nCMD run" }',
    ]) {
      assert.deepEqual([await notesOf(fields), await chanceOf(fields)], ['', undefined], fields);
    }
  });
});
