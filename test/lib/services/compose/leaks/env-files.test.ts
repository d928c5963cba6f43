import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { inspectLocal } from '../../../../../lib/cli/system/inspect-local.ts';
import { describeLeakWarnings, isLeakRefused } from '../../../../../lib/services/compose/leaks/leak.ts';
import type { LocalFiles } from '../../../../../lib/services/compose/local-files.ts';
import { assertNoProblems } from '../../../../../lib/services/compose/problems.ts';
import type { ComposeFiles } from '../../../../../lib/services/model/options.ts';
import { bundleStack } from '../../../../../lib/services/project/read-stack.ts';
import { listLocalBuildSettings } from '../../../../../lib/services/project/secrets/build-settings.ts';
import { BUILDS, filesOf } from './builds.ts';
import { folderWith, localFilesIn } from './folder.ts';

type Files = Readonly<Record<string, string>>;

const SECRET = 'SESSION_SECRET=made-up-4711';
const PUBLIC = 'VITE_API_URL=/api\nVITE_MAPS_KEY=made-up';
const APP = { 'compose.yaml': 'services: { web: { build: . } }', Dockerfile: 'FROM scratch\nCOPY . .' };
const withBuild = (fields: string, more = '') => ({
  'compose.yaml': `services: { web: { build: { ${fields} } } }\n${more}`,
});
const inStage = (copy: string, last = 'FROM nginx\nCOPY --from=build /repo/apps/web/dist /www') => ({
  Dockerfile: `FROM node AS build\nWORKDIR /repo\n${copy}\n${last}`,
});

async function findIn(files: ComposeFiles) {
  const bundle = await bundleStack(files);
  assertNoProblems(bundle.problems);
  const leaks = (bundle.results.leaks ?? []).filter(({ name }) => !name.endsWith('.git'));
  return {
    refused: leaks.filter(isLeakRefused).map(({ name }) => name),
    warned: leaks.filter(({ isDoubtful }) => isDoubtful).map(({ name }) => name),
    settings: listLocalBuildSettings(bundle).map(({ name }) => name),
    text: describeLeakWarnings(leaks).join('\n'),
  };
}

async function find(files: Files, links: Files = {}) {
  using folder = folderWith({ ...APP, ...files }, links);
  return await findIn(localFilesIn(folder.path));
}

describe('a file of variables in a subfolder', () => {
  it("is found by Docker's rules, although no Compose file names it", async () => {
    for (const build of BUILDS.filter(({ secret }) => secret?.includes('/'))) {
      const files = filesOf(build);
      const compose = files['compose.yaml']?.replace(/,"env_file":\[.*?\]/, '') ?? '';
      const { refused, warned } = await find({ ...files, 'compose.yaml': compose, [`${build.secret}`]: SECRET });
      assert.deepEqual([...refused, ...warned], build.isIn ? [`./${build.secret}`] : [], JSON.stringify(build));
    }
  });

  it('is refused if it reaches the image, and gets a warning if it stays in a stage', async () => {
    for (const [files, verdict] of [
      [{}, 'refused'],
      [{ '.dockerignore': '.env\n.env*' }, 'refused'],
      [{ '.dockerignore': '**/.env' }, 'none'],
      [{ '.dockerignore': 'apps\n!apps/api' }, 'refused'],
      [{ '.dockerignore': '*\n! ./apps/*/.env' }, 'refused'],
      [{ '.dockerignore': '*\n!**/.env' }, 'refused'],
      [{ '.dockerignore': '*\n!apps/web' }, 'none'],
      [{ '.dockerignore': '**/.env', 'Dockerfile.dockerignore': '.env' }, 'refused'],
      [{ 'apps/api/.dockerignore': '.env' }, 'refused'],
      [{ Dockerfile: 'FROM node\nCOPY apps/web ./' }, 'none'],
      [{ Dockerfile: 'FROM node\nCOPY apps/a* ./' }, 'refused'],
      [{ Dockerfile: 'FROM node\nCOPY --exclude=**/.env . .' }, 'none'],
      [inStage('COPY . .'), 'warned'],
      [inStage('COPY . .', 'FROM node\nCOPY --from=build /repo/apps/api /app'), 'refused'],
      [inStage('COPY . .', 'FROM build'), 'refused'],
      [{ ...inStage('COPY . .'), ...withBuild('target: build') }, 'refused'],
      [inStage('COPY . .', 'FROM nginx'), 'none'],
      [inStage('RUN --mount=type=bind,target=. make'), 'none'],
      [{ Dockerfile: 'FROM node\nCOPY --from=more . .', ...withBuild('additional_contexts: [more=apps]') }, 'refused'],
      [withBuild('context: apps/api, dockerfile: ../../Dockerfile'), 'refused'],
    ] as const) {
      const { refused, warned } = await find({ 'apps/api/.env': SECRET, 'apps/web/main.js': '', ...files });
      const expected = ['refused', 'warned'].map((one) => (one === verdict ? ['./apps/api/.env'] : []));
      assert.deepEqual([refused, warned], expected, JSON.stringify(files));
    }
  });

  it('is judged by its name and its content', async () => {
    const { refused, warned, text } = await find({
      ...{ '.env': SECRET, '.dockerignore': '.env', 'a/.env.old': SECRET, 'b/.env': 'DB_PASSWORD=own' },
      ...{ 'c/.env.production': 'DB_PASSWORD=own', 'd/.env': PUBLIC, 'e/.env.example': SECRET, 'f/.env': 'PORT=80' },
      'g/.env': 'VITE_CLIENT_SECRET=own',
    });
    assert.deepEqual([refused, warned], [['./a/.env.old', './b/.env', './c/.env.production', './g/.env'], []]);
    assert.match(text, /the line `b\/\.env` at the end of \.dockerignore.*`env_file: b\/\.env`.*`build\.args`/);
  });

  it('is refused for a password in a URL, also under a name for browsers', async () => {
    const { refused } = await find({
      '.env': 'PUBLIC_DATABASE_URL=postgres://shop:own@db/shop',
      'a/.env': 'VITE_BROKER=wss://shop:other@example.com',
      'b/.env': 'VITE_SENTRY_DSN=https://abc@example.com:8443/1',
    });
    assert.deepEqual(refused, ['./.env', './a/.env']);
  });

  it('is read in the forms that editors on Windows write', async () => {
    using folder = folderWith({
      ...APP,
      '.env': '\uFEFFVITE_URL=/api\r\n',
      'a/.env': '\uFEFFSTRIPE_KEY=abc\r\n',
      'b/.env': '',
    });
    writeFileSync(join(folder.path, 'b/.env'), `\uFEFF${SECRET}\r\n`, 'utf16le');
    assert.deepEqual((await findIn(localFilesIn(folder.path))).refused, ['./a/.env', './b/.env']);
  });

  it('is named from the Compose file if the context lies above', async () => {
    const compose = 'services: { web: { build: .. } }';
    using folder = folderWith({
      ...APP,
      'repo/deploy/compose.yaml': compose,
      'repo/Dockerfile': APP.Dockerfile,
      'repo/api/.env': SECRET,
    });
    folder.track('repo');
    const { text } = await findIn(localFilesIn(folder.path, 'repo/deploy/compose.yaml'));
    assert.match(text, /: \.\.\/api\/\.env has secrets.*the line `api\/\.env` at the end of \.\.\/\.dockerignore/);
  });

  it('says so if Next.js takes it from the stage into the image', async () => {
    const { text } = await find({
      ...inStage('COPY . .', 'FROM node\nCOPY --from=build /repo/apps/web/.next/standalone /app'),
      ...{ 'apps/api/.env': SECRET, 'apps/web/.env.production': SECRET, 'apps/web/next.config.ts': '' },
    });
    assert.match(text, /api\/\.env may have secrets, and an earlier stage/);
    assert.match(text, /web\/\.env\.production may have secrets, and Next\.js copies it/);
  });

  it('is refused only if the image takes a standalone output that still has the file', async () => {
    const take = (app: string) => `FROM node\nCOPY --from=build /repo/apps/${app}/.next/standalone /app`;
    const remove = (name: string) => `RUN next build && rm -f \\\n apps/web/.next/standalone/${name}`;
    for (const [last, names] of [
      [take('web'), ['.env', '.env.production']],
      [take('$APP'), ['.env', '.env.production']],
      [`${take('web')}\n${remove('.env*')}`, ['.env', '.env.production']],
      [`${remove('.env')}\n${take('web')}`, ['.env.production']],
      [`${remove('.env*')}\n${take('web')}`, []],
      [take('admin'), []],
      ['FROM nginx\n# not .next/standalone\nCOPY --from=build /repo/apps/web/out /www', []],
    ] as const) {
      const { refused } = await find({
        ...inStage('COPY . .', last),
        ...{ 'apps/web/.env': SECRET, 'apps/web/.env.production': SECRET, 'apps/web/.env.local': SECRET },
        ...{ 'apps/web/next.config.ts': '', 'apps/admin/next.config.js': '', 'apps/admin/.env': PUBLIC },
      });
      assert.deepEqual(
        refused.toSorted(),
        names.map((name) => `./apps/web/${name}`),
        last,
      );
    }
  });

  it('is refused if the image takes all of `.next`, and the app asks for a standalone output', async () => {
    for (const [config, source, count] of [
      ["export default { output: 'standalone' }", 'web/.next', 1],
      ["export default { output: 'standalone' }", 'web/.next/static', 0],
      ["export default { output: 'standalone' }", 'admin/.next', 0],
      ["// output: 'standalone'", 'web/.next', 0],
    ] as const) {
      const { refused } = await find({
        ...inStage('COPY . .', `FROM node\nCOPY --from=build /repo/apps/${source} ./.next`),
        ...{ 'apps/web/.env': SECRET, 'apps/web/next.config.ts': config, 'apps/admin/next.config.js': '' },
      });
      assert.equal(refused.length, count, `${config} ${source}`);
    }
  });

  it('gets no word if its own repository tracks it, which is asked once for all builds', async () => {
    const tracked = ['a', 'b', 'c'].map((app) => `apps/${app}/.env`);
    const files = [...tracked, 'module/a/.env', 'module/b/.env'].map((name) => [name, SECRET]);
    const compose = 'services: { web: { build: . }, worker: { build: . } }';
    using folder = folderWith({ ...APP, 'compose.yaml': compose, ...Object.fromEntries(files) });
    folder.track('.', ...tracked);
    folder.track('module', 'a/.env');
    const asked: string[] = [];
    const inspect: LocalFiles['inspect'] = async (path) => {
      const entry = await inspectLocal(path);
      const git = async (project: string) => {
        asked.push(path.slice(folder.path.length));
        return await entry?.git?.(project);
      };
      return entry && { ...entry, git };
    };
    const { refused, settings } = await findIn({ ...localFilesIn(folder.path), inspect });
    assert.deepEqual([...new Set([...refused, ...settings])], ['./module/b/.env']);
    assert.deepEqual(asked, ['', '/module']);
  });

  it('is not searched among dependencies, behind links, or where the build gets nothing', async () => {
    const skipped = ['node_modules/a', 'src/node_modules/a', 'src/vendor/a', 'src/.venv/a', 'src/uploads/a', 'docs'];
    using folder = folderWith(
      {
        ...Object.fromEntries([...skipped, 'src/apps/vendor'].map((name) => [`${name}/.env`, SECRET])),
        ...{ ...APP, Dockerfile: 'FROM node\nCOPY src node_modules /', 'src/composer.json': '{}' },
        '.dockerignore': 'src/uploads\n!src/README.md',
      },
      { 'src/loop': '.' },
    );
    const seen: string[] = [];
    const inspect: LocalFiles['inspect'] = (path) => {
      seen.push(path.slice(folder.path.length + 1));
      return inspectLocal(path);
    };
    const { refused } = await findIn({ ...localFilesIn(folder.path), inspect });
    assert.deepEqual(refused, ['./src/apps/vendor/.env']);
    assert.deepEqual(
      seen.filter((path) => skipped.includes(path) || path.includes('loop/')),
      [],
    );
  });
});

describe("a build's settings", () => {
  const FILE = 'apps/web/.env.production';
  const ARGS = withBuild('args: [VITE_API_URL=/api, VITE_MAPS_KEY=a]');
  const AS_SECRET = withBuild('secrets: [env]', `secrets: { env: { file: ${FILE} } }`);

  it('are the variables that the build gets only from a file outside Git, and cause no warning if public', async () => {
    for (const [files, isFound] of [
      [{}, true],
      [inStage('COPY apps/web apps/web'), true],
      [inStage('COPY apps/api apps/api'), false],
      [inStage('RUN --mount=type=bind,source=apps/web,target=. vite build'), true],
      [inStage('RUN --mount=type=bind,source=package.json,target=package.json npm ci'), false],
      [{ '.dockerignore': '.env*' }, true],
      [{ '.dockerignore': '**/.env*' }, false],
      [{ [FILE]: '# VITE_API_URL=/api' }, false],
      [{ 'compose.yaml': `services: { web: { build: ., env_file: ${FILE} } }` }, true],
      [{ ...ARGS, ...inStage('COPY . .\nARG VITE_API_URL\nARG VITE_MAPS_KEY') }, false],
      [{ ...ARGS, ...inStage('COPY . .\nARG VITE_API_URL\n# ARG VITE_MAPS_KEY') }, true],
      [{ ...AS_SECRET, ...inStage(`COPY . .\nRUN --mount=type=secret,id=env,target=/repo/${FILE} vite build`) }, false],
      [{ ...AS_SECRET, ...inStage('COPY . .') }, true],
    ] as const) {
      const { settings, text } = await find({ [FILE]: PUBLIC, ...files });
      assert.deepEqual([settings, text], [isFound ? [`./${FILE}`] : [], ''], JSON.stringify(files));
    }
  });

  it('are not in files for other purposes, unless the Dockerfile asks for them', async () => {
    const others = ['.env.test', '.env.development.local', '.env.bak', '.envrc', 'db.env', '.devcontainer/.env'];
    const files = Object.fromEntries([...others, '.env.local'].map((name) => [`web/${name}`, PUBLIC]));
    assert.deepEqual((await find(files)).settings, ['./web/.env.local']);
    const { settings } = await find({
      ...files,
      ...inStage('COPY . .\nCOPY web/db.env .\nRUN vite build --mode test'),
    });
    assert.deepEqual(settings, ['./web/.env.local', './web/.env.test', './web/db.env']);
  });

  it('are behind a link only if the build also gets its target', async () => {
    const [files, links] = [{ 'settings/live': PUBLIC }, { 'web/.env': '../settings/live' }];
    assert.deepEqual((await find(files, links)).settings, ['./web/.env']);
    assert.deepEqual((await find({ ...files, '.dockerignore': 'settings' }, links)).settings, []);
  });
});
