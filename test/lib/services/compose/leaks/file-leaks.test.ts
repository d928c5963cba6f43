import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { isLeakRefused, leakAsProblem } from '../../../../../lib/services/compose/leaks/leak.ts';
import {
  createIgnoreMatcher,
  formatDockerignoreLine,
} from '../../../../../lib/services/compose/mounts/evidence/ignore-file.ts';
import { printCompose } from '../../../../../lib/services/compose/print-compose.ts';
import { assertNoProblems } from '../../../../../lib/services/compose/problems.ts';
import type { ComposeFiles } from '../../../../../lib/services/model/options.ts';
import { bundleStack } from '../../../../../lib/services/project/read-stack.ts';
import { SecretFiles } from '../../../../../lib/services/project/secrets/local-secrets.ts';
import { fileOfVariables } from '../../../../../lib/services/project/secrets/stored-files.ts';
import { withLocalSecrets, withStoredSecrets } from '../../../../../lib/services/project/secrets/with-source.ts';
import { BUILDS, filesOf } from './builds.ts';
import { folderWith, localFilesIn } from './folder.ts';

const leaksIn = (...given: Parameters<typeof localFilesIn>) => leaksOf(localFilesIn(...given));

async function leaksOf(files: ComposeFiles) {
  const bundle = await bundleStack(files);
  assertNoProblems(bundle.problems);
  const open = (bundle.results.leaks ?? []).filter(({ state }) => state !== 'allowed');
  return {
    bundle,
    refused: [...new Set(open.filter(isLeakRefused).map(({ name }) => name))],
    doubtful: open.filter(({ isDoubtful }) => isDoubtful).map(({ name }) => name),
    remedies: open.map((leak) => leakAsProblem(leak).remedy).join('\n'),
  };
}

/** Adds the lines that the remedies offer. */
function addLines(file: string, remedies: string): void {
  appendFileSync(file, `\n${[...new Set(remedies.match(/(?<=`)x-everswarm [^`]+/g))].join('\n')}\n`);
}

const APP = { 'compose.yaml': 'services: { web: { build: . } }', Dockerfile: 'FROM scratch\nCOPY . .' };

describe('a build that copies a file with secrets', () => {
  it("is found by Docker's rules", async () => {
    for (const build of BUILDS) {
      using folder = folderWith(filesOf(build), build.links);
      const expected = [build.isIn, build.isInStage].map((is) => (is ? [`./${build.secret ?? '.env'}`] : []));
      const { refused, doubtful } = await leaksIn(folder.path);
      assert.deepEqual([refused, doubtful], expected, JSON.stringify(build));
    }
  });

  it('counts for each source of secrets, and ends with either remedy', async () => {
    const compose = `include: [db/compose.yaml]
services: { web: { build: { context: ., secrets: [npm] }, env_file: web.env, secrets: [key] } }
secrets: { key: { file: key.txt }, npm: { file: .npmrc } }`;
    const names = ['.env', 'live.txt', 'db/.env', 'web.env', 'key.txt', '.npmrc'];
    const files = { ...APP, 'compose.yaml': compose, 'db/compose.yaml': 'services: { db: { image: db } }' };
    for (const remedy of ['ignore', 'send']) {
      using folder = folderWith({ ...files, ...Object.fromEntries(names.map((name) => [name, 'A=1'])) });
      const { refused, remedies } = await leaksIn(folder.path, 'compose.yaml', ['live.txt']);
      assert.deepEqual(
        refused,
        names.map((name) => `./${name}`),
      );
      const lines = remedies.match(/(?<=the line `)[^`]+(?=` at the end of \.dockerignore)/g) ?? [];
      if (remedy === 'send') addLines(join(folder.path, 'compose.yaml'), remedies);
      else writeFileSync(join(folder.path, '.dockerignore'), lines.join('\n'));
      assert.deepEqual((await leaksIn(folder.path, 'compose.yaml', ['live.txt'])).refused, []);
    }
  });

  it('needs no line if Git has the file, or if it has no variable', async () => {
    using tracked = folderWith({ ...APP, '.env': 'A=1' });
    tracked.track('.', '.env');
    using empty = folderWith({ ...APP, '.env': '# A=1\n\n' });
    for (const { path } of [tracked, empty]) assert.deepEqual((await leaksIn(path)).refused, []);
  });

  it('is refused for the local copy of a stored file, and not in a clone without it', async () => {
    const stored = { content: Buffer.from('A=1'), mode: 0o600, git: 'ignored', hasVariables: true } as const;
    const files = new Map([['.env', { ...stored, from: 'live.txt' }]]);
    for (const names of [[], ['.env'], ['live.txt']]) {
      using folder = folderWith({ ...APP, ...Object.fromEntries(names.map((name) => [name, 'A=2'])) });
      const laid = await withStoredSecrets(localFilesIn(folder.path), 'shop', { version: 1, by: 'ann', at: 0, files });
      assert.deepEqual(
        (await leaksOf(laid)).refused,
        names.map((name) => `./${name}`),
      );
    }
  });

  it('is refused for another file with a password, and doubtful for a setting that is only named like one', async () => {
    using folder = folderWith({
      ...{ ...APP, '.dockerignore': '.env', '.env': 'DB_PASSWORD=long-password' },
      ...{ '.env.old': 'export PASSWORD="long-password"', '.env.production': 'DB=postgres://shop:pw@db/shop' },
      ...{ '.env.example': 'PASSWORD=change-me', '.env.local': 'PORT=80', '.env.live': 'TOKEN_LIFETIME=60' },
    });
    const { refused, doubtful } = await leaksIn(folder.path);
    assert.deepEqual([refused, doubtful], [['./.env.old', './.env.production'], ['./.env.live']]);
  });

  it('is refused for .git only if that has credentials', async () => {
    for (const [settings, isLeakRefused] of [
      ['[remote "origin"]\n\turl = https://ann@example.com/shop.git', false],
      ['[remote "origin"]\n\turl = https://gitlab-ci-token:abc@example.com/shop.git', true],
      ['[http "https://example.com/"]\n\textraheader = AUTHORIZATION: basic abc', true],
    ] as const) {
      using folder = folderWith(APP);
      folder.track('.');
      appendFileSync(join(folder.path, '.git/config'), settings);
      const { refused, doubtful, remedies } = await leaksIn(folder.path);
      assert.deepEqual([refused, doubtful], isLeakRefused ? [['./.git'], []] : [[], ['./.git']]);
      assert.match(remedies, /^the line `\.git` at the end of \.dockerignore/);
    }
  });

  it('is not told to exclude .git if the Dockerfile runs Git', async () => {
    const stage = 'FROM golang AS build\nCOPY . /src\nRUN git describe > /version';
    for (const [last, settings, advice] of [
      ['FROM scratch\nCOPY --from=build /version /', '', /^$/],
      ['', '', /^a Dockerfile that runs Git in an earlier stage/],
      ['', '[http]\n\textraheader = AUTHORIZATION: basic abc', /^a checkout without credentials/],
    ] as const) {
      using folder = folderWith({ ...APP, Dockerfile: `${stage}\n${last}` });
      folder.track('.');
      appendFileSync(join(folder.path, '.git/config'), settings);
      const { remedies } = await leaksIn(folder.path);
      assert.match(remedies, advice);
      assert.doesNotMatch(remedies, /dockerignore/);
    }
  });

  it('gets a line for .dockerignore that fits any name', async () => {
    const name = fc.string({ unit: fc.constantFrom(...'ab.!#*?[]+()$^{}|-'), minLength: 1 });
    const property = fc.property(
      name.filter((one) => !/^\.+$/.test(one)),
      (one) =>
        createIgnoreMatcher([formatDockerignoreLine(one)])(one) &&
        !createIgnoreMatcher([formatDockerignoreLine(one)])(`${one}x`),
    );
    await fc.assert(property, { numRuns: 500, seed: 60 });
  });
});

describe('a file from outside the project', () => {
  const FILES = {
    ...{ 'notes/a.conf': 'a', 'notes/Dockerfile': 'FROM scratch\nCOPY a.conf /', 'keys.env': 'A=1' },
    'repo/shop/db.yaml': 'services: { db: { image: db } }',
    ...{ 'repo/shared/a.conf': 'a', 'repo/shop/Dockerfile': 'FROM scratch\nCOPY repo/shared /' },
  };
  const LINKS = { 'repo/shop/docs': '../../notes', 'repo/shop/linked.env': '../../keys.env' };
  const FILE = 'repo/shop/compose.yaml';
  const web = (fields: string, more = '') => `services: { web: { image: nginx, ${fields} } }\n${more}`;

  it('needs a line, which the printed file keeps', async () => {
    for (const [compose, name] of [
      [web('volumes: ["../../notes:/etc/a:ro"]'), '../../notes'],
      [web('volumes: ["./docs:/etc/a:ro"]'), './docs'],
      [web('volumes: ["./docs/a.conf:/etc/a.conf"]'), './docs/a.conf'],
      [web('env_file: ../../keys.env'), '../../keys.env'],
      [web('env_file: linked.env'), './linked.env'],
      [web('label_file: linked.env'), './linked.env'],
      ['include: [{ path: db.yaml, env_file: linked.env }]', './linked.env'],
      [web('secrets: [a]', 'secrets: { a: { file: $HOME/keys.env } }'), '~/keys.env'],
      [web('configs: [a]', 'configs: { a: { file: docs/a.conf } }'), './docs/a.conf'],
      [web('build: ../../notes'), '../../notes'],
      [web('build: { secrets: [a] }', 'secrets: { a: { file: ../../keys.env } }'), '../../keys.env'],
      [web('build: { dockerfile_inline: FROM a, additional_contexts: [a=docs] }'), './docs'],
    ] as const) {
      using folder = folderWith({ ...FILES, [FILE]: compose }, LINKS);
      folder.track('repo');
      const { refused, remedies } = await leaksIn(folder.path, FILE);
      assert.deepEqual(refused, [name], compose);
      addLines(join(folder.path, FILE), remedies);
      const { bundle, ...after } = await leaksIn(folder.path, FILE);
      writeFileSync(join(folder.path, FILE), printCompose(bundle.shown));
      assert.deepEqual([after.refused, (await leaksIn(folder.path, FILE)).refused], [[], []], compose);
    }
  });

  it('needs none if nothing of it is sent, or if the command names it', async () => {
    const mounts = 'volumes: ["/etc/hosts:/hosts:ro", "../../data:/data", "../shared:/etc/a:ro"]';
    const compose = web(`${mounts}, build: { context: ../.., dockerfile: repo/shop/Dockerfile }`);
    using folder = folderWith({ ...FILES, [FILE]: compose });
    folder.track('repo');
    assert.deepEqual((await leaksIn(folder.path, FILE, ['keys.env'])).refused, []);
  });

  it("is one outside the project's folder, if there is no repository but that of the home", async () => {
    using folder = folderWith({ ...FILES, [FILE]: web('volumes: ["../shared:/etc/a:ro"]') });
    assert.deepEqual((await leaksIn(folder.path, FILE)).refused, ['../shared']);
    folder.track('.');
    assert.deepEqual((await leaksIn(folder.path, FILE)).refused, ['../shared']);
  });
});

it('offers env_file to an app that may read .env itself, before and after .dockerignore has it', async () => {
  const told = async (more: Readonly<Record<string, string>>) => {
    using folder = folderWith({ ...APP, '.env': 'SIGN_UP=closed', ...more });
    const files = localFilesIn(folder.path);
    const { bundle, remedies } = await leaksOf(withLocalSecrets(files, new SecretFiles(files)));
    return [
      /no service gets .*SIGN_UP.*`env_file: .env`/.test(bundle.notes.join()),
      remedies.includes('`env_file: .env`'),
    ];
  };
  assert.deepEqual(await told({}), [true, true]);
  assert.deepEqual(await told({ '.dockerignore': '.env' }), [true, false]);
  assert.deepEqual(await told({ 'compose.yaml': 'services: { web: { build: ., env_file: .env } }' }), [false, false]);
});

it('says that a variable for browsers needs a build argument, unless the build gets its file', async () => {
  const notesOf = async (more: Readonly<Record<string, string>>) => {
    using folder = folderWith({ ...APP, '.env': 'VITE_URL=/api', ...more });
    const files = localFilesIn(folder.path);
    return (await leaksOf(withLocalSecrets(files, new SecretFiles(files)))).bundle.notes.join();
  };
  assert.match(await notesOf({ '.dockerignore': '.env' }), /A build gets VITE_URL only through `build.args`/);
  assert.doesNotMatch(await notesOf({}), /VITE_URL/);
});

it('warns of a stored value in a build argument, until a line sends it', async () => {
  const compose = 'services: { web: { build: { context: ., args: [NPM_TOKEN, "SITE=https://$DOMAIN", HOME] } } }';
  using folder = folderWith({ ...APP, 'compose.yaml': compose });
  const files = new Map([['.env', fileOfVariables('NPM_TOKEN=abc\nDOMAIN=example.com\nHOME=/stored')]]);
  const read = async () =>
    leaksOf(await withStoredSecrets(localFilesIn(folder.path), 'shop', { version: 1, by: '', at: 0, files }));
  const { refused, doubtful, remedies } = await read();
  assert.deepEqual([refused, doubtful], [[], ['NPM_TOKEN', 'DOMAIN']]);
  assert.match(remedies, /`build.secrets`/);
  addLines(join(folder.path, 'compose.yaml'), remedies);
  assert.deepEqual((await read()).doubtful, []);
});
