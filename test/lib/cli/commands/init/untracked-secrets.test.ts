import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DUMP, type Files, HEX, KEY, NPMRC, SQLITE } from '../../../services/compose/leaks/untracked/projects.ts';
import { project } from './project.ts';

const APP = { 'compose.yaml': 'services:\n  web:\n    build: .\n', Dockerfile: 'FROM node\nWORKDIR /app\nCOPY . .\n' };
const withService = (line: string) => ({ 'compose.yaml': `${APP['compose.yaml']}    ${line}\n` });

/** Runs `init`, and sorts the secrets into those that it has excluded and those whose refusal it announces. */
async function initWith(secrets: Files, others: Files = {}) {
  const { init, read, cli, folder } = await project({ ...APP, ...others, ...secrets });
  const result = await init('--yes', '--no-check');
  assert.equal(result.exit, 0, result.said);
  const said = result.said.replace(/\s+/g, ' ');
  const config = (await cli.run('config', '-f', `${folder}/compose.yaml`)).notes.join(' ').replace(/\s+/g, ' ');
  const names = Object.keys(secrets);
  const announced = names.filter((name) => said.includes(`refuses to build web with ${name},`));
  assert.deepEqual(
    names.filter((name) => config.includes(`build: ./${name} `)),
    announced,
    '`init` announces exactly the refusals that remain',
  );
  return { said, announced, excluded: names.filter((name) => read('.dockerignore').split('\n').includes(name)) };
}

describe('init, for secrets that would reach an image', () => {
  it('excludes those that nothing in the image reads', async () => {
    const secrets = {
      ...{ 'deploy.pem': KEY, 'production.sql': DUMP, 'db.sqlite3': SQLITE, 'infra/terraform.tfstate': '{}' },
      ...{
        '.aws/credentials': 'aws_secret_access_key = made-up-4711',
        '.vscode/settings.local.json': '"password": "made-up"',
      },
      ...{ 'config/credentials/development.key': HEX, 'pg/PG_VERSION': '18' },
    };
    const others = {
      'deploy.sh': 'ssh -i deploy.pem',
      'README.md': 'deploy.pem',
      'settings.py': "'db.sqlite3', 'old-deploy.pem', credentials",
    };
    const { excluded, announced, said } = await initWith(secrets, others);
    assert.deepEqual([excluded, announced], [Object.keys(secrets).slice(0, -1), []]);
    assert.match(said, /now keeps .*deploy\.pem.*\bpg\b.* rotate its secrets/);
  });

  it('leaves those that the build or the app needs, and prints the safe way', async () => {
    const secrets = {
      ...{ '.npmrc': NPMRC, 'config/master.key': HEX, 'jwt.pem': KEY, 'google.json': KEY, 'certs/tls.key': KEY },
      ...{ 'named.pem': KEY, 'cities.db': SQLITE, 'appsettings.Production.json': '{ "Password": "made-up" }' },
    };
    const { excluded, announced, said } = await initWith(secrets, {
      ...withService('environment: { GOOGLE_APPLICATION_CREDENTIALS: /app/google.json }'),
      Dockerfile: `${APP.Dockerfile}COPY certs /certs\nCOPY named.pem /`,
      'src/main.js': "read('jwt.pem'); open('cities.db')",
    });
    assert.deepEqual([excluded, announced], [[], Object.keys(secrets)]);
    assert.match(said, /RUN --mount=type=secret,id=npmrc,target=\/app\/\.npmrc/);
    assert.match(said, /target: \/app\/config\/master\.key/);
  });

  it('excludes a key that the app gets in a safe way already', async () => {
    for (const line of [
      'environment: [RAILS_MASTER_KEY]',
      'volumes: ["./config/master.key:/app/config/master.key:ro"]',
    ]) {
      const { excluded } = await initWith({ 'config/master.key': HEX }, withService(line));
      assert.deepEqual(excluded, ['config/master.key'], line);
    }
  });

  it('says nothing of a file that a line sends, or that stays in an earlier stage', async () => {
    for (const others of [
      { 'compose.yaml': `${APP['compose.yaml']}x-everswarm ./.npmrc: send\nx-everswarm ./a.pem: send\n` },
      { Dockerfile: `${APP.Dockerfile}FROM nginx\nCOPY --from=0 /app/dist /www` },
    ] as readonly Files[]) {
      const { excluded, announced } = await initWith({ '.npmrc': NPMRC, 'a.pem': KEY }, others);
      assert.deepEqual([excluded, announced], [[], []]);
    }
  });
});
