import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readIfPresent } from '../../../../../lib/base/read-if-present.ts';
import { folderWith } from '../../../services/compose/leaks/folder.ts';
import { web } from '../../../services/rules/updates/planning.ts';
import { planned, service, write } from '../../../services/samples.ts';
import { createSecretsWorld } from './secrets-world.ts';

const CLONE = {
  'compose.yaml': 'services: { web: { image: a, volumes: ["./keys:/app/keys:ro"] } }',
  '.gitignore': '*.pem\n*.js\n*.orig\n.env\n',
  'keys/jwt.pub': 'public',
};

const specWith = (names: readonly string[]) =>
  web({
    Labels: { 'com.docker.stack.namespace': 'shop', 'everswarm.mount./app/keys': 'files ./keys' },
    'Container.Secrets': ['jwt.pub', ...names].map((name) => ({
      SecretName: name,
      File: { Name: `/app/keys/${name}` },
    })),
  });

async function worldWith(had: readonly string[] = [], gets: readonly string[] = []) {
  const services = [service('web', { more: { Spec: specWith(had) } })];
  const world = await createSecretsWorld(
    {},
    { plan: () => planned([write('web', specWith(gets), specWith(had))], { services }) },
  );
  world.world.readFile = readIfPresent;
  return world;
}

describe('a mounted file that Git ignores', () => {
  it('is imported only if the person confirms or lists it', async () => {
    const compose = `${CLONE['compose.yaml']}\nconfigs: { ca: { file: ca.pem } }`;
    using laptop = folderWith({
      ...CLONE,
      'compose.yaml': compose,
      '.env': 'A=1',
      'keys/jwt.pem': 'marked',
      'ca.pem': 'a',
    });
    laptop.track('.', 'keys/jwt.pub');
    const [world, line] = [await worldWith(), `secrets import shop -f ${laptop.path}/compose.yaml`];
    assert.match(await world.says(0, `${line} --yes`), /the store lacks: ca.pem, keys\/jwt.pem\./);
    world.answers.push('n', 'y');
    assert.match(await world.says(0, line), /\+ keys\/jwt.pem[\s\S]*the store lacks: ca.pem\./);
    assert.doesNotMatch(await world.says(0, `${line} ${laptop.path}/ca.pem`), /warning|note/);
  });

  it('stays in its service if a fresh clone deploys, unless the command gives it up', async () => {
    using clone = folderWith(CLONE);
    const [world, line] = [await worldWith(['jwt.pem']), `deploy shop --yes --no-wait -f ${clone.path}/compose.yaml`];
    assert.match(await world.says(0, `${line} --dry-run`), /warning: this computer lacks keys\/jwt.pem/);
    clone.track('.', 'keys/jwt.pub');
    assert.match(await world.says(1, line), /secrets import shop keys\/jwt.pem.*`--skip keys\/jwt.pem`/);
    assert.ok(!world.actions().includes('apply'));
    assert.match(await world.says(0, `${line} --skip ./keys/jwt.pem`), /jwt.pem removed/);
    // One file has left Git, a build has renamed another, and a merge has left the third.
    assert.doesNotMatch(
      await (await worldWith(['old.pub', 'a1.js', 'jwt.pub.orig'], ['b2.js'])).says(0, line),
      /warning/,
    );
  });
});
