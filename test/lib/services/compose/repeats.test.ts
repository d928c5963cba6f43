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

describe('a service that may end on a laptop, and that Swarm repeats', () => {
  it('gets a note with the remedy', async () => {
    assert.match(await notesOf('image: a, restart: on-failure'), /again also after exit code 0.*condition: on-failure/);
    assert.match(await notesOf('build: .'), /^a only starts a shell.*`profiles`/);
    assert.match(await notesOf('image: node, entrypoint: [npm], ports: [5173]'), /^a only starts npm.*`profiles`/);
  });

  it('is named with the line if it has no `restart`, and nothing shows that it stays up', async () => {
    for (const fields of [
      'image: busybox',
      'image: acme/migrations',
      'image: a, command: ./unknown.sh',
      'image: a, command: php artisan queue:work --once',
      'image: a, command: "sh -c \'start-db && ./load\'"',
      'build: { dockerfile_inline: "FROM a\\nCMD ./report" }',
      'build: ., command: seed',
      'image: mysql, command: mysql',
    ]) {
      assert.match(
        await notesOf(fields),
        /^a: Swarm repeats it whenever it ends; add restart: always, or restart: "no" to/,
      );
    }
    const shared =
      'services: { a: &a { image: a, command: run, healthcheck: { test: ready } }, b: *a, c: { <<: *a, ports: [80] } }';
    assert.match(await allOf(shared), /^a, b: Swarm repeats.*$/);
  });

  it('is named if its name suggests work that ends', async () => {
    assert.match(await allOf('services: { db-init: { image: a }, api: { image: a } }'), /^db-init: Swarm repeats.*$/);
  });

  it("is no worker, no endless loop, and no image's own program", async () => {
    for (const fields of [
      'image: grafana/promtail',
      'image: a, command: --interval 30',
      'build: ., tty: true',
      'image: a, command: php artisan queue:work',
      'image: a, command: php artisan schedule:work',
      'image: a, command: celery -A shop beat',
      'image: a, command: npm start',
      'image: a, command: node build/index.js',
      'image: a, command: "sh -c \'./migrate && gunicorn shop\'"',
      'image: a, command: "sh -c \'while true; do backup; sleep 1h; done\'"',
    ]) {
      assert.equal(await notesOf(fields), '', fields);
    }
    assert.equal(await allOf('services: { mail-worker: { image: a, command: ./unknown.sh } }'), '');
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
      assert.equal(await notesOf(fields), '', fields);
    }
  });
});
