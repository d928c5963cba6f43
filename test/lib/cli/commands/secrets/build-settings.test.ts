import assert from 'node:assert/strict';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { readIfPresent } from '../../../../../lib/base/read-if-present.ts';
import type { BuildCall, LocalDocker } from '../../../../../lib/services/model/local-docker.ts';
import { createGitProject } from '../../../../support/git-project.ts';
import { folderWith } from '../../../services/compose/leaks/folder.ts';
import { planned, serviceSpec, write } from '../../../services/samples.ts';
import { createSecretsWorld } from './secrets-world.ts';

const SETTINGS = 'apps/web/.env.production';
const composeWith = (build = '', more = '') =>
  `services:\n  web: { restart: always, build: { context: .., ${build} }, environment: { A: "\${A}" }, ${more} }\n`;
const dockerfileWith = (steps: string) =>
  `FROM node AS build\nWORKDIR /repo\nCOPY apps/web .\n${steps}\nFROM nginx\nCOPY --from=build /repo/dist /www\n`;
const COMMITTED = {
  'deploy/compose.yaml': composeWith(),
  Dockerfile: dockerfileWith('RUN vite build'),
  'apps/web/main.js': '',
  '.gitignore': '.env*\n',
};

/** A monorepo on a laptop, whose Vite app has its settings in a file that Git ignores. */
async function createLaptop(settings = 'VITE_API_URL=https://example.com/api\n') {
  const project = createGitProject(COMMITTED);
  const laptop = project.linux;
  laptop.write('deploy/.env', 'A=1\n');
  laptop.write(SETTINGS, settings);
  const uri = '123456789012.dkr.ecr.eu-west-1.amazonaws.com/everswarm/demo';
  const node = { id: '1', hostname: 'i-1', role: 'worker', architecture: 'aarch64', labels: {}, engineLabels: {} };
  const facts = {
    nodes: [{ ...node, isActive: true, isReady: true, cpus: 0, memory: 0 }],
    unresolved: {},
  };
  const world = await createSecretsWorld({}, { plan: () => planned([write('web', serviceSpec('web'))], { facts }) });
  const builds: BuildCall[] = [];
  const docker: LocalDocker = {
    ask: async ([, what]) => ({
      code: 0,
      output: what === 'inspect' ? 'Driver: docker\nPlatforms: linux/arm64' : 'github.com/docker/buildx v0.30.1',
    }),
    async build(call) {
      builds.push(call);
      return { kind: 'done', metadata: JSON.stringify({ 'containerimage.digest': `sha256:${'1'.repeat(64)}` }) };
    },
  };
  const repository = {
    uri,
    ensure: async () => true,
    signIn: async () => ({ host: 'ecr', auth: 'token' }),
    has: async () => false,
    contentOf: async (digest: string) => digest,
  };
  const { connect } = world.world;
  world.world.connect = async (place) => ({ ...(await connect(place)), findRepository: async () => repository });
  Object.assign(world.world, { docker, readFile: readIfPresent });
  const run = async (exit: number, line: string, folder = laptop.folder) =>
    (await world.says(exit, `${line} --yes -f ${folder}/deploy/compose.yaml`)).replace(/\s+/g, ' ');
  return {
    ...laptop,
    world,
    run,
    /** Deploys, and returns what buildx gets besides the files: its arguments and its secrets, by name. */
    async deploy(folder = laptop.folder) {
      const said = await run(0, 'deploy shop --no-wait', folder);
      const { words = [], variables = {} } = builds.pop() ?? {};
      const inputs = words.flatMap((word) => {
        const [, argument, value] = /^--build-arg=(\w+)(?:=(.*))?/.exec(word) ?? [];
        if (argument !== undefined) return [[argument, value ?? variables[argument]]];
        const [, secret, kind, source = ''] = /^--secret=id=(\w+),(env|src)=(.*)/.exec(word) ?? [];
        return secret === undefined
          ? []
          : [[secret, kind === 'env' ? variables[source] : readFileSync(source, 'utf8')]];
      });
      return { said, inputs: Object.fromEntries(inputs) };
    },
    clone(): string {
      for (const line of ['add --all', 'commit -m remedy', 'clone . ../fresh']) laptop.git(...line.split(' '));
      return join(laptop.folder, '../fresh');
    },
    [Symbol.dispose]: project[Symbol.dispose],
  };
}

const IMPORT = 'secrets import shop';
const ignoreLineIn = (said: string): string =>
  /the line `([^`]+)` at the end of \.\.\/\.dockerignore/.exec(said)?.[1] ?? '';

describe('`secrets import` with a build that copies a file of settings outside Git', () => {
  it('stores nothing, whichever files the person names', async () => {
    using laptop = await createLaptop();
    for (const file of ['', 'deploy/.env', SETTINGS]) {
      const said = await laptop.run(1, `${IMPORT}${file && ` ${laptop.folder}/${file}`}`);
      assert.match(
        said,
        /build of web gets \.\.\/apps\/web\/\.env\.production.* without VITE_API_URL.*Nothing was stored/,
      );
    }
    assert.deepEqual([await laptop.world.secrets.read('shop'), laptop.world.records.size], [undefined, 0]);
  });

  it('names the line for each file, and explains `build.args` only once', async () => {
    using laptop = await createLaptop();
    laptop.write('apps/web/.env.local', 'VITE_NAME=shop\n');
    assert.deepEqual((await laptop.run(1, IMPORT)).match(/the line `.*?`|`build\.args`/g), [
      'the line `apps/web/.env.local`',
      `the line \`${SETTINGS}\``,
      '`build.args`',
    ]);
  });

  it("also stops if the store gets the file as the service's env_file", async () => {
    using laptop = await createLaptop();
    laptop.write('deploy/compose.yaml', composeWith('', `env_file: ../${SETTINGS}`));
    assert.match(await laptop.run(1, IMPORT), /a fresh clone would build without VITE_API_URL/);
  });

  it("only warns of Compose's own .env, unless it has variables for browsers or the Dockerfile names it", async () => {
    using laptop = await createLaptop('');
    const importWith = async (exit: number, copied: string, variables: string) => {
      laptop.write(
        'Dockerfile',
        `FROM golang AS build\nCOPY ${copied} .\nFROM scratch\nCOPY --from=build /go/bin /bin\n`,
      );
      laptop.write('deploy/.env', variables);
      return await laptop.run(exit, IMPORT);
    };
    await importWith(1, '.', 'A=1\nVITE_A=1\n');
    await importWith(1, 'deploy/.env', 'A=1\n');
    assert.match(await importWith(0, '.', 'A=1\n'), /warning: the build of web gets .*\.env/);
  });

  it('goes on with the line that it offers, which also silences `deploy`', async () => {
    using laptop = await createLaptop();
    const [line] = /(?<=`)x-everswarm [^`]+/.exec(await laptop.run(1, IMPORT)) ?? [];
    appendFileSync(join(laptop.folder, 'deploy/compose.yaml'), `${line}\n`);
    assert.match(await laptop.run(0, IMPORT), /warning: the build of web gets .* without VITE_API_URL/);
    assert.doesNotMatch((await laptop.deploy()).said, /\.env\.production/);
  });

  it('only warns without Git, where other computers may have the file', async () => {
    using laptop = await createLaptop();
    const compose = 'services: { web: { build: . } }';
    using plain = folderWith({ ...COMMITTED, 'compose.yaml': compose, '.env': 'A=1', [SETTINGS]: 'VITE_A=1' });
    const said = await laptop.world.says(0, `${IMPORT} --yes -f ${plain.path}/compose.yaml`);
    assert.match(said.replace(/\s+/g, ' '), /a computer without the file would build without VITE_A/);
  });

  it('lets a stored password be replaced if the file came later, and `deploy` warns', async () => {
    using laptop = await createLaptop('');
    await laptop.run(0, IMPORT);
    laptop.write(SETTINGS, 'VITE_API_URL=/api\n');
    assert.match(await laptop.run(0, `${IMPORT} ${laptop.folder}/deploy/.env`), /warning: the build of web gets/);
    await laptop.run(1, `${IMPORT} ${laptop.folder}/${SETTINGS}`);
    assert.match((await laptop.deploy()).said, /warning: .*\.env\.production is not in Git.* without VITE_API_URL/);
  });

  it('stores the only file of variables as .env, although the search for secrets has opened it', async () => {
    using laptop = await createLaptop('');
    laptop.write('deploy/.env.staging', 'A=2\n');
    assert.match(await laptop.run(0, `${IMPORT} ${laptop.folder}/deploy/.env.staging`), /\+ \.env A added/);
  });

  it('leads by `build.args` to a fresh clone whose build gets the same values, without a warning', async () => {
    using laptop = await createLaptop();
    laptop.write('.dockerignore', ignoreLineIn(await laptop.run(1, IMPORT)));
    laptop.write('deploy/.env', `A=1\n${readFileSync(join(laptop.folder, SETTINGS))}`);
    laptop.write('deploy/compose.yaml', composeWith('args: [VITE_API_URL]'));
    laptop.write('Dockerfile', dockerfileWith('ARG VITE_API_URL\nRUN vite build'));
    const before = await laptop.deploy();
    assert.doesNotMatch(await laptop.run(0, IMPORT), /warning/);
    const after = await laptop.deploy(laptop.clone());
    assert.deepEqual([before.inputs, after.inputs], Array(2).fill({ VITE_API_URL: 'https://example.com/api' }));
    assert.doesNotMatch(after.said, /VITE_API_URL/);
  });

  it('leaves `deploy` its note about an excluded file that the app may read while it runs', async () => {
    using laptop = await createLaptop('JWT_SECRET=marked-4711\n');
    laptop.write('Dockerfile', 'FROM node\nCOPY apps/web .\n');
    laptop.write('.dockerignore', SETTINGS);
    await laptop.run(0, IMPORT);
    assert.match((await laptop.deploy()).said, /JWT_SECRET.*`env_file: \.\.\/apps\/web\/\.env\.production`/);
  });

  it('warns of a build argument for browsers whose stored URL has a password', async () => {
    using laptop = await createLaptop('');
    laptop.write('deploy/.env', 'A=1\nPUBLIC_DB=postgres://shop:marked-4711@db/shop\n');
    laptop.write('deploy/compose.yaml', composeWith('args: [PUBLIC_DB]'));
    await laptop.run(0, IMPORT);
    assert.match((await laptop.deploy()).said, /gets the stored value of PUBLIC_DB/);
  });

  it('leads by `build.secrets` to a fresh clone whose build gets the same file, without a warning', async () => {
    const settings = 'VITE_API_URL=/api\nSENTRY_AUTH_TOKEN=marked-4711\n';
    using laptop = await createLaptop(settings);
    laptop.write('.dockerignore', ignoreLineIn(await laptop.run(1, IMPORT)));
    laptop.write('deploy/compose.yaml', `${composeWith('secrets: [env]')}secrets: { env: { file: ../${SETTINGS} } }\n`);
    laptop.write('Dockerfile', dockerfileWith('RUN --mount=type=secret,id=env,target=/repo/.env.local vite build'));
    const before = await laptop.deploy();
    assert.doesNotMatch(await laptop.run(0, IMPORT), /warning/);
    const after = await laptop.deploy(laptop.clone());
    assert.deepEqual([before.inputs, after.inputs], Array(2).fill({ env: settings }));
    assert.doesNotMatch(`${before.said}${after.said}`, /warning: [^:]*(build:|\.env)/);
  });
});
