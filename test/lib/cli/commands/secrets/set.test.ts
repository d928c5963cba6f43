import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { versionedName } from '../../../../../lib/services/compose/objects.ts';
import { createSecretsWorld } from './secrets-world.ts';

const COMPOSE = `
services:
  web:
    image: a
    env_file: app.env
    environment: { URL: $URL, FIXED: one, NODE: "{{.Node.ID}}-$SUFFIX" }
    secrets: [db_password, api, outer]
secrets:
  db_password: { file: keys/db.txt }
  api: { environment: API }
  outer: { external: true }
  spare: { file: spare.txt }
`;

async function imported() {
  const variables = { '.env': 'PW=marked-1\nURL=db://$PW\nAPI=marked-2\nSUFFIX=a\n', 'app.env': 'A=1\n' };
  const world = await createSecretsWorld({
    'compose.yaml': COMPOSE,
    ...variables,
    'keys/db.txt': 'leaked',
    'spare.txt': 'a',
  });
  world.state.secrets.push('outer');
  await world.says(0, 'secrets import shop');
  world.use({ 'compose.yaml': COMPOSE });
  return { ...world, file: (name: string) => world.says(0, `secrets export shop ${name}`) };
}

describe('everswarm secrets set', () => {
  it('changes the secret that has the name', async () => {
    const world = await imported();
    assert.doesNotMatch(await world.says(0, 'secrets set shop db_password', 'fresh\r\n'), /warning|\.env/);
    assert.equal(await world.file('keys/db.txt'), 'fresh');
    await world.says(0, 'secrets set shop keys\\db.txt', 'a\nkey\n');
    assert.equal(await world.file('keys/db.txt'), 'a\nkey\n');
    assert.match(await world.says(0, 'secrets set shop api', 'marked'), /\.env +API changed/);
    assert.match(await world.says(1, 'secrets set shop outer', 'marked'), /doesn't come from the store/);
    assert.match(await world.says(1, 'secrets set shop app.env', 'marked'), /is a file of variables/);
    await world.says(2, 'secrets set shop marked/value');
  });

  it('changes both a secret and a variable of one name', async () => {
    const world = await imported();
    await world.says(0, 'secrets set shop db_password --in .env', 'one');
    assert.equal(await world.file('keys/db.txt'), 'leaked');
    assert.match(
      await world.says(0, 'secrets set shop db_password', 'two'),
      /db_password changed\n.*keys\/db.txt +changed/,
    );
  });

  it('asks the Swarm for the file if there is no Compose file, and never guesses', async () => {
    const world = await imported();
    world.files.clear();
    world.state.secrets.push(versionedName('shop', 'db_password', 'secrets', Buffer.from('leaked')));
    await world.says(0, 'secrets set shop db_password', 'fresh');
    assert.equal(await world.file('keys/db.txt'), 'fresh');
    for (const name of ['db_password', 'spare'])
      assert.match(await world.says(1, `secrets set shop ${name}`, 'a'), /Add -f/);
  });

  it('names a value that no service gets, and so does deploy', async () => {
    const world = await imported();
    for (const name of ['PW', 'A'])
      assert.doesNotMatch(await world.says(0, `secrets set shop ${name}`, 'b'), /warning/);
    assert.match(await world.says(0, 'secrets set shop NEW', 'b'), /no service gets .*NEW.*`env_file: .env`/);
    assert.match(await world.says(0, 'secrets set shop FIXED --in app.env', 'b'), /FIXED. `environment`/);
    assert.match(await world.says(0, 'secrets set shop spare', 'b'), /no service gets spare.txt/);
    assert.match(
      await world.says(0, 'deploy shop --no-wait'),
      /variable of .env: NEW\..*\n.*variable of app.env: FIXED\./,
    );
  });

  it('refuses braces that Swarm would replace, and leaves a stored template its meaning', async () => {
    const world = await imported();
    await world.says(1, 'secrets set shop A', 'marked{{.Node.ID}}');
    await world.says(1, 'secrets set shop SUFFIX', 'marked{{1}}');
    await world.says(0, 'secrets import shop - --as app.env --yes', 'A={{.Task.Slot}}');
    await world.says(0, 'secrets set shop B --in app.env', 'x{{y}}');
    assert.match((await world.deployed()).replaceAll('\\', ''), /"\{\{\.Task\.Slot\}\}"[\s\S]*x\{\{"\{\{"\}\}y\}\}/);
  });
});

describe("secrets in a project's folder", () => {
  it('need no stack, also before the first deployment, and a word that can be a stack stays one', async () => {
    const { says, use } = await createSecretsWorld();
    use({ 'compose.yaml': 'name: blog\nservices: { web: { image: a, env_file: .env } }', '.env': 'A=1\nB=2\n' });
    assert.match(await says(0, 'secrets import .env'), /blog gets these files/);
    await says(0, 'secrets set NEW_KEY', 'three');
    await says(0, 'secrets remove A --yes');
    assert.match(await says(0, 'secrets list'), /^blog has 1 stored file\s+\.env +B, NEW_KEY/);
    assert.match(await says(1, 'secrets remove B NEW_KEY --yes'), /B has no stored secrets/);
    assert.match(await says(1, 'secrets export staging'), /staging has no stored secrets/);
    for (const line of ['secrets set staging', 'secrets remove staging', 'secrets set KEY=marked-1'])
      await says(2, line);
    await says(0, 'secrets rollback --yes');
    assert.match(await says(0, 'secrets export'), /^A=1/);
  });
});
