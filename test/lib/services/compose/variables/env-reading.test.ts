// biome-ignore-all lint/suspicious/noTemplateCurlyInString: Compose files have such variables
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bundleOf } from '../../samples.ts';
import { configOf, webOf } from '../reading.ts';

const files = { 'a.env': 'PLAIN=1\nPASSWORD="hun$ter"\nURL=db/${PLAIN} # main\n' };
const LITERAL = { PLAIN: '1', PASSWORD: '"hun$$ter"', URL: 'db/$${PLAIN} # main' };
const COMPOSE = { PLAIN: '1', PASSWORD: 'hun', URL: 'db/1' };

const fileWith = (fields = '', top = '') => `services: { web: { image: a, env_file: a.env, ${fields} } }\n${top}`;
const valuesOf = async (compose: string) => (await configOf(compose, { files })).services.web.environment;

describe('an env_file', () => {
  it('keeps quotes and $, and a warning names the variables, but no part of a value', async () => {
    assert.deepEqual(await valuesOf(fileWith()), LITERAL);
    const { warnings, notes } = await bundleOf(fileWith(), { files });
    assert.equal(warnings.length, 1);
    assert.match(warnings.join(), /^a.env: `docker compose` reads PASSWORD, URL differently.*env_file: compose/);
    const key = await bundleOf(fileWith(), { files: { 'a.env': 'KEY="first\nsecret==\nlast"' } });
    const asCompose = await bundleOf(fileWith('scale: 1'), { files });
    assert.match(asCompose.notes.join(), /^a.env:2: a variable without a value/);
    assert.doesNotMatch([...warnings, ...notes, ...key.warnings, ...asCompose.notes].join(), /hun|\bter|secret/);
  });

  it('gets no warning, and no question to the Swarm, if both readings agree', async () => {
    const { warnings, results } = await bundleOf(fileWith(), { files: { 'a.env': 'A=a#b\n# c\n' } });
    assert.deepEqual([warnings, results.needsSwarm], [[], undefined]);
  });

  it('gets its references replaced in a new stack, unless a password would change', async () => {
    const urlWith = async (line: string) => {
      const own = { 'a.env': `DB_USER=shop\nURL=db/\${DB_USER}\n${line}` };
      return (await configOf(fileWith(), { files: own })).services.web.environment.URL;
    };
    assert.equal(await urlWith('TITLE="My shop"\nPASSWORD=plain'), 'db/shop');
    for (const line of ['PASSWORD="quoted"', 'PATTERN=${UNKNOWN}']) assert.equal(await urlWith(line), 'db/$${DB_USER}');
  });

  it('is read as the setting says', async () => {
    assert.deepEqual(await valuesOf(fileWith('', 'x-everswarm: { env_file: compose }')), COMPOSE);
    const literal = fileWith('scale: 1', 'x-everswarm: { env_file: literal }');
    assert.deepEqual(await valuesOf(literal), LITERAL);
    assert.deepEqual((await bundleOf(literal, { files })).warnings, []);
    await assert.rejects(valuesOf(fileWith('', 'x-everswarm: { env_file: raw }')), /compose or literal/);
    await assert.rejects(valuesOf(fileWith('', 'x-everswarm: { env-file: compose }')), /`env_file`/);
  });

  it('is read as Compose does in a project that earlier versions refused, and only there', async () => {
    const refused = [
      ...['mem_limit: 1g', 'user: $UNSET', 'ports: [{ target: 1, name: a }]'].map((fields) => fileWith(fields)),
      fileWith('}, tools: { image: a, profiles: [tools]'),
      fileWith('}, other: { extends: web'),
      fileWith('}, other: { build: .'),
      fileWith('}, a.b: { image: a'),
      fileWith('', 'networks: { default: { driver: bridge } }'),
    ];
    for (const compose of refused) assert.deepEqual(await valuesOf(compose), COMPOSE, compose);
    const taken = [
      'container_name: c, shm_size: 1g, privileged: true',
      'build: { args: [$UNSET] }',
      'ports: ["127.0.0.1:1:1"]',
    ];
    for (const fields of taken) assert.deepEqual(await valuesOf(fileWith(fields)), LITERAL, fields);
    assert.deepEqual(await valuesOf(fileWith('', 'networks: { unused: { driver: bridge } }')), LITERAL);
    assert.deepEqual((await webOf('env_file: a.env', { files: { 'a.env': 'export A="1"' } })).environment, { A: '1' });
  });

  it('stays as typed with `format: raw`', async () => {
    assert.deepEqual(
      (await webOf('scale: 1, env_file: [{ path: a.env, format: raw }]', { files })).environment,
      LITERAL,
    );
  });

  it('of a later file overrides `environment` only in the literal reading', async () => {
    const folder = { files: { 'a.env': 'A=file', 'b.yaml': fileWith() }, paths: ['compose.yaml', 'b.yaml'] } as const;
    assert.deepEqual((await webOf('environment: [A=own]', folder)).environment, { A: 'file' });
    assert.deepEqual((await webOf('environment: [A=own], scale: 1', folder)).environment, { A: 'own' });
  });
});
