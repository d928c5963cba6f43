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

  it('is named with the line if it has no `restart`, and nothing shows a server', async () => {
    for (const fields of [
      'image: a',
      'build: ., tty: true',
      'build: ., command: seed',
      'image: mysql, command: mysql',
    ]) {
      assert.match(
        await notesOf(fields),
        /^a: Swarm repeats it whenever it ends; add restart: always, or restart: "no" to/,
      );
    }
    const shared = 'services: { a: &a { image: a, healthcheck: { test: ready } }, b: *a, c: { <<: *a, ports: [80] } }';
    assert.match(await allOf(shared), /^a, b: Swarm repeats.*$/);
  });

  it('is no server, and none whose policy the files decide', async () => {
    for (const fields of [
      'image: a, restart: on-failure, ports: [80]',
      'image: a, restart: on-failure, deploy: { restart_policy: { condition: on-failure } }',
      'build: ., restart: "no"',
      'build: ., command: serve, restart: always',
      'image: node, entrypoint: [npm], command: start, ports: [80]',
      'image: a, expose: [80]',
      'image: a, deploy: { replicas: 2 }',
      'image: a, scale: 2',
      'image: rabbitmq:4',
      'image: a, healthcheck: { test: ready }',
      'image: a, environment: [API=http://a:80]',
      'build: { dockerfile_inline: "FROM a\\nEXPOSE 80" }',
    ]) {
      assert.equal(await notesOf(fields), '', fields);
    }
  });
});
