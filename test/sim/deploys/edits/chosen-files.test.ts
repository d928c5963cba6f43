/** A team with one Compose file for laptops and one for production, in real folders, on the model of a Swarm. */

import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import { inspectLocal } from '../../../../lib/cli/system/inspect-local.ts';
import { imageOf } from '../../../../lib/services/docker/service-spec.ts';
import { formatSkipFlags } from '../../../../lib/services/model/skip-flags.ts';
import { project } from '../../../lib/cli/commands/init/project.ts';
import { skipsIn } from '../command.ts';
import { openCluster } from './cluster.ts';
import { closed, compose, HOST, server, site } from './files.ts';

const START = process.cwd();
afterEach(() => process.chdir(START));

const NAMED = { name: 'shop' };
const MODE = { environment: { MODE: `\${MODE:-none}` } };
const PRODUCTION = compose({ web: site('web:1', MODE) }, {}, NAMED);
const FILES = {
  'docker-compose.yml': JSON.stringify(compose({ web: server('web:2') }, {}, NAMED)),
  'prod.yml': JSON.stringify(PRODUCTION),
  'prod.env': 'MODE=production',
  'src/main.py': '',
};

/** Virtual time doesn't wait for real files or for Git. */
const DISK = {
  readFile: async (path: string) => (existsSync(path) ? readFileSync(path) : undefined),
  async inspect(path: string) {
    const entry = await inspectLocal(path);
    return entry && { ...entry, git: async () => undefined };
  },
};

async function openTeam(files: Readonly<Record<string, string>> = {}) {
  const { folder, init } = await project({ ...FILES, ...files });
  const cluster = await openCluster();
  process.chdir(folder);
  const run = (exit: number, line: string) => cluster.run(exit, line, undefined, { disk: DISK });
  const listTasks = () => cluster.world.swarm.services.get('shop_web')?.tasks.length;
  return { ...cluster, folder, init, run, listTasks };
}

const WITH_GIT = { '.git/HEAD': '' };
const OTHER_FILES = /this plan reads/;

describe('a project that has recorded its files', () => {
  it('deploys them without options, also from a subfolder, and restarts nothing', async () => {
    const { init, run, listTasks, visit, variableOf } = await openTeam(WITH_GIT);
    await init('--yes', '--no-check', '--name', 'demo', '-f', 'prod.yml', '--env-file', 'prod.env');
    await run(0, 'deploy -f prod.yml --env-file prod.env');
    const tasks = listTasks();
    for (const folder of ['.', 'src']) {
      process.chdir(folder);
      const { said, warnings } = await run(0, 'deploy');
      assert.match(said, /nothing to change/);
      assert.equal(warnings, '');
    }
    assert.deepEqual([listTasks(), visit(), variableOf('web', 'MODE')], [tasks, 200, 'production']);
  });

  it('finds its stack by them, also in a clone that lacks the env file', async () => {
    const { init, run, folder } = await openTeam({ ...WITH_GIT, 'docker-compose.yml': 'name: laptop' });
    await init('--yes', '--no-check', '--name', 'demo', '-f', 'prod.yml', '--env-file', 'prod.env');
    await run(0, 'deploy');
    rmSync('prod.env');
    process.chdir('src');
    assert.match((await run(0, 'restart')).said, /shop/);
    renameSync(join(folder, 'prod.yml'), join(folder, 'live.yml'));
    for (const command of ['restart', 'rollback'])
      assert.match((await run(2, command)).said, /records the Compose file \.\.\/prod.yml.*or name the stack/);
    await run(0, 'remove shop');
  });
});

describe('a plan that reads other files than the running release', () => {
  it('is refused with the URL that would end, and with options that work', async () => {
    const { run, visit, variableOf } = await openTeam(WITH_GIT);
    await run(0, 'deploy -f prod.yml --env-file prod.env');
    const { said } = await run(2, 'deploy');
    assert.match(said, /reads docker-compose.yml, but release 1 read prod.yml with the variables of prod.env/);
    assert.match(said, /web loses the URL shop.example.com with its label everswarm.host, so no service will answer/);
    await run(0, `deploy ${/options of release 1: `(.*?)`/.exec(said)?.[1]}`);
    assert.deepEqual([visit(), variableOf('web', 'MODE')], [200, 'production']);
    await run(0, `deploy ${formatSkipFlags(skipsIn(said))}`);
    assert.equal(visit(), 404);
  });

  it('ends no URL, even if the command names the files', async () => {
    const { run } = await openTeam(WITH_GIT);
    await run(0, 'deploy -f prod.yml');
    assert.deepEqual(skipsIn((await run(2, 'deploy -f docker-compose.yml')).said), ['shop_web:url']);
  });

  it('is refused for a forgotten --env-file, with paths for the folder in which the command runs', async () => {
    const { run } = await openTeam(WITH_GIT);
    await run(0, 'deploy -f prod.yml --env-file prod.env');
    process.chdir('src');
    const { said } = await run(2, 'deploy -f ../prod.yml --dry-run');
    assert.match(said, /options of release 1: `-f \.\.\/prod.yml --env-file \.\.\/prod.env`.*--skip shop:files/);
  });

  it("passes if the command names the files, or they are the stack's recorded ones", async () => {
    const { init, run, imageOf } = await openTeam({
      ...WITH_GIT,
      'next.yml': FILES['prod.yml'].replace('web:1', 'web:3'),
    });
    await run(0, 'deploy -f prod.yml');
    assert.equal((await run(0, 'deploy -f next.yml --env-file prod.env')).warnings, '');
    await init('--yes', '--no-check', '--name', 'demo', '-f', 'prod.yml', '--env-file', 'prod.env');
    assert.equal((await run(0, 'deploy')).warnings, '');
    assert.equal(imageOf('web'), 'web:1');
  });

  it("is refused if staging would get the first stack's recorded files", async () => {
    const { init, run } = await openTeam({
      ...WITH_GIT,
      'worker.yml': JSON.stringify(compose({ job: server('web:1') })),
    });
    await init('--yes', '--no-check', '--name', 'demo', '-f', 'prod.yml');
    await run(0, 'deploy staging -f worker.yml');
    assert.match((await run(2, 'deploy staging')).said, /--skip staging:files/);
  });

  it('lets the maintenance page come and go, as the manual says', async () => {
    const page =
      'services:\n  web: { ports: !reset null, deploy: { replicas: 0, labels: { everswarm.host: !reset null } } }\n' +
      `  maintenance: ${JSON.stringify(site('app:1'))}`;
    const { run, visit, imageOf } = await openTeam({
      'compose.yaml': FILES['prod.yml'],
      'compose.maintenance.yaml': page,
    });
    await run(0, 'deploy');
    assert.equal((await run(0, 'deploy -f compose.yaml -f compose.maintenance.yaml')).warnings, '');
    assert.deepEqual([visit(), imageOf('web')], [200, undefined]);
    assert.equal((await run(0, 'deploy -f compose.yaml --prune')).warnings, '');
    assert.deepEqual([visit(), imageOf('web'), imageOf('maintenance')], [200, 'web:1', undefined]);
    assert.match((await run(0, 'deploy')).said, /nothing to change/);
  });

  it('is not one from another clone, or with another spelling of the same files', async () => {
    const { run, folder } = await openTeam({ ...WITH_GIT, '.env': 'MODE=a' });
    await run(0, 'deploy -f prod.yml');
    cpSync(folder, join(folder, '../clone'), { recursive: true });
    for (const options of ['-f ./src/../prod.yml --env-file .env', `-f ${join(folder, '../clone/prod.yml')}`])
      assert.equal((await run(0, `deploy ${options}`)).warnings, '');
  });

  it('remembers the files through restart, scale, rollback and a failed release', async () => {
    const broken = JSON.stringify(compose({ web: site('web:2-crashes') }, {}, NAMED));
    const { run } = await openTeam({ 'broken.yml': broken });
    await run(0, 'deploy -f prod.yml');
    const steps = [
      [0, 'restart shop'],
      [0, 'scale shop_web=2'],
      [0, 'deploy --skip shop:files --skip shop_web:url', 'rollback shop'],
      [1, 'deploy -f broken.yml --rollback'],
      [1, 'deploy -f broken.yml'],
    ] as const;
    for (const [exit, ...lines] of steps) {
      for (const line of lines) await run(exit, line);
      assert.match((await run(2, 'deploy --dry-run')).said, /but release 1 read prod.yml/, lines.join());
      assert.doesNotMatch((await run(0, 'deploy -f prod.yml --dry-run')).warnings, OTHER_FILES, lines.join());
    }
  });

  it('passes if a renamed file changes nothing, and restarts nothing', async () => {
    const { run, listTasks } = await openTeam();
    await run(0, 'deploy -f prod.yml');
    const tasks = listTasks();
    renameSync('prod.yml', 'compose.yaml');
    assert.equal((await run(0, 'deploy')).warnings, '');
    assert.equal(listTasks(), tasks);
  });

  it('names the other files beside a refusal that they cause', async () => {
    const withVolume = (mount: string) => JSON.stringify(compose({ db: server('postgres:17', mount) }, {}, NAMED));
    const { run } = await openTeam({
      'prod.yml': withVolume('data:/var/lib/postgresql/data'),
      'docker-compose.yml': withVolume('laptop:/var/lib/postgresql/data'),
    });
    await run(0, 'deploy -f prod.yml');
    assert.match(
      (await run(2, 'deploy -f docker-compose.yml')).said,
      /options of release 1: `-f prod.yml`, if the other/,
    );
  });

  it('names them also if the refusal comes before a build', async () => {
    const { run } = await openCluster();
    const withDb = (volume: string) =>
      compose({ web: { build: '.' }, db: server('postgres:17', `${volume}:/var/lib/postgresql/data`) });
    await run(0, 'deploy shop --env-file /builds/shop/.env --env-file /builds/shop/.env', withDb('data'), { env: '' });
    assert.match((await run(2, 'deploy shop', withDb('laptop'))).said, /options of release 1: /);
  });

  it('keeps a URL after a release of 0.6.0, and begins to record without a restart', async () => {
    const { run, world, listTasks } = await openTeam();
    const forgetOptions = (about: unknown) => JSON.stringify({ ...JSON.parse(`${about}`), composeOptions: undefined });
    const { answer } = world;
    world.answer = (command, request, machine) => {
      const isFirst = request.action === 'begin' && command === world.commands[0];
      return answer.call(
        world,
        command,
        isFirst ? { ...request, about: forgetOptions(request['about']) } : request,
        machine,
      );
    };
    await run(0, 'deploy -f prod.yml');
    const tasks = listTasks();
    const { said } = await run(2, 'deploy --dry-run');
    assert.match(said, /web loses the URL shop.example.com.* a `-f` for each file/);
    assert.doesNotMatch(said, OTHER_FILES);
    assert.equal((await run(0, 'deploy -f prod.yml')).warnings, '');
    assert.equal(listTasks(), tasks);
    assert.match((await run(2, 'deploy --dry-run')).said, /but release 2 read prod.yml/);
  });
});

describe('a running service that loses a URL', () => {
  const at = (host: string, path?: string) => ({
    deploy: { labels: { 'everswarm.host': host, 'everswarm.path': path } },
  });
  const web = (fields = {}) => ({ web: site('web:1', fields) });
  const both = web(at(`${HOST}, www.example.com`));
  const edits = [
    ['one of two hosts', both, web(), /^web loses the URL www.example.com, so no service will answer there$/],
    ['a part of its paths', web(), web(at(HOST, '/app')), /^web loses the URL shop.example.com, so no service/],
    ['a private host', web(closed('team')), { web: server('web:1') }, /team.example.com with its label everswarm.priv/],
    ['its host by --prune', web(), { app: server('app:1') }, /^web loses the URL shop.example.com with its removal/],
    [
      'its path to the service of the whole host',
      { ...web(at(HOST, '/app')), app: site('app:1') },
      { web: server('web:1'), app: site('app:1') },
      /shop.example.com\/app with its label everswarm.host, so app will answer there/,
    ],
    ['nothing by a further host', web(), both, /^$/],
    ['nothing by a shorter path', web(at(HOST, '/app')), web(), /^$/],
    ['nothing by becoming private', web(), web(closed('shop')), /^$/],
  ] as const;
  for (const [what, before, after, warning] of edits) {
    it(`loses ${what}`, async () => {
      const { run } = await openCluster();
      await run(0, 'deploy shop', compose(before));
      assert.match((await run(0, 'deploy shop --prune --dry-run', compose(after))).warnings, warning);
    });
  }

  it('gets only a note if the files hand the URL to another service', async () => {
    const { run } = await openCluster();
    await run(0, 'deploy shop', compose(web()));
    const { said, warnings } = await run(0, 'deploy shop', compose({ web: server('web:1'), app: site('app:1') }));
    assert.match(said, /note: web loses the URL shop.example.com .* so app will answer there instead/);
    assert.equal(warnings, '');
  });

  it('is also named by a rollback, but not if the service only stays outside the files', async () => {
    const { run } = await openCluster();
    await run(0, 'deploy shop', compose(web()));
    await run(0, 'deploy shop', compose(both));
    assert.equal((await run(0, 'deploy shop --dry-run', compose({ app: server('app:1') }))).warnings, '');
    assert.match((await run(0, 'rollback shop')).warnings, /^web loses the URL www.example.com/);
  });
});

describe("a service that names Compose's default image", () => {
  const withWorker = (image: string) =>
    compose({ web: { build: '.', restart: 'always' }, worker: { image, restart: 'always' } }, {}, NAMED);

  it('gets the build, also in a stack with another name', async () => {
    const { run, world } = await openCluster();
    await run(0, 'deploy staging', withWorker('shop-web'), { folder: 'clone' });
    const digestOf = (name: string) => imageOf(world.swarm.services.get(`staging_${name}`)?.spec).split('@')[1];
    assert.equal(digestOf('worker'), digestOf('web') ?? assert.fail());
    assert.match((await run(0, 'deploy staging', withWorker('shop-web'))).said, /nothing to change/);
  });

  it('keeps an image of that name that exists', async () => {
    const { run, world, imageOf: runningImageOf } = await openCluster();
    const { engines } = world.swarm;
    const imageNamed = engines.imageNamed.bind(engines);
    engines.imageNamed = (name) => imageNamed(name.replace(/^shop-web(:latest)?/, 'web:1'));
    await run(0, 'deploy shop', withWorker('shop-web'));
    assert.match(runningImageOf('worker') ?? '', /^shop-web/);
  });
});
