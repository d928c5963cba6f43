import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { describe, it } from 'node:test';
import type { CliWorld } from '../../../../lib/cli/command-context.ts';
import { runCli } from '../../../../lib/cli/run.ts';
import { World } from '../../../sim/deploys/world.ts';
import { createCliWorld } from '../world.ts';
import { createSecretsWorld } from './secrets/secrets-world.ts';

const composeAt = (version: string) => `name: shop
services:
  db: { image: "store:1", restart: always, volumes: ["data:/data"] }
  web: { image: "app:${version}", restart: always, environment: { MODE: "\${MODE}" } }
volumes: { data: }
`;
const STAGING = { files: ['compose.yaml', 'staging.yaml'], envFiles: ['staging.env'] };
const cdkJsonWith = (stacks: object) =>
  JSON.stringify({
    context: { 'everswarm:compose': { files: ['compose.yaml'], envFiles: ['prod.env'] }, 'everswarm:stacks': stacks },
  });

/** A project whose stacks run app:2 after app:1. Only staging has the service mail. */
async function createProject(stacks = ['', 'staging']) {
  const fixture = await createCliWorld();
  const world = new World(fixture, {});
  const files = new Map([
    ['cdk.json', cdkJsonWith({ staging: STAGING })],
    ['staging.yaml', 'services: { mail: { image: "app:1", restart: always } }'],
    ['prod.env', 'MODE=live'],
    ['staging.env', 'MODE=test'],
  ]);
  const readFile: CliWorld['readFile'] = async (path) => {
    const text = files.get(basename(path));
    return text === undefined ? undefined : Buffer.from(text);
  };
  const marksOf = async () => ({ path: '/', names: ['team/shop'] });

  /** Runs a command, and gives each question this answer. */
  async function run(line: string, answer = 'y') {
    const words = line.split(' ');
    const questions: string[] = [];
    const executed: string[] = [];
    const ask = async (question: string) => {
      questions.push(question);
      return answer;
    };
    let ending = Promise.resolve(0);
    const product = (given: CliWorld) => {
      const connect: CliWorld['connect'] = async (place) => {
        const connection = await given.connect(place);
        const execute = async (call: { service: string; command: readonly string[] }) =>
          executed.push([call.service, ...call.command].join(' ')) - 1;
        return { ...connection, containers: { ...connection.containers, execute } };
      };
      const terminal = { ...given.terminal, ask };
      ending = runCli({ ...given, terminal, connect, readFile, marksOf, inspect: async () => undefined }, words);
      return ending;
    };
    const command = world.type({ words, stack: '' }, { product });
    await world.rest();
    return { exit: await ending, text: command.lines.join('\n'), questions, executed, writes: command.writes };
  }

  for (const version of ['1', '2']) {
    files.set('compose.yaml', composeAt(version));
    for (const stack of stacks) {
      const { exit, text } = await run(`deploy --yes ${stack}`.trim());
      assert.equal(exit, 0, text);
    }
  }
  const images = () => ['shop_web', 'staging_web'].flatMap((name) => world.swarm.serving(name));
  return { run, files, images, swarm: world.swarm };
}

describe('a project with production and a recorded staging', () => {
  it('deploys each stack with its own files, and asks about the right stack', async () => {
    const { run, files, images, swarm } = await createProject();
    const variablesOf = (name: string) => swarm.services.get(name)?.spec.TaskTemplate?.ContainerSpec?.Env;
    assert.deepEqual([variablesOf('shop_web'), variablesOf('staging_web')], [['MODE=live'], ['MODE=test']]);
    assert.deepEqual([swarm.services.has('shop_mail'), swarm.services.has('staging_mail')], [false, true]);
    files.set('compose.yaml', composeAt('3'));
    assert.deepEqual((await run('deploy staging')).questions, ['Deploy this to staging on demo? [y/N] ']);
    assert.deepEqual((await run('deploy', 'n')).questions, ['Deploy this to shop on demo? [y/N] ']);
    assert.deepEqual(images(), ['app:2', 'app:3']);
  });

  it('means production without a name, if the command asks or only reads', async () => {
    const { run, images } = await createProject();
    for (const line of ['restart', 'restart web', 'scale web=2', 'rollback --to 1']) {
      const { questions, text } = await run(line, 'n');
      assert.match(questions.join(), /\bshop\b/, `${line}: ${text}`);
      assert.doesNotMatch(text, /staging/, line);
    }
    assert.match((await run('ps web')).text, /^shop_web: /);
    assert.match((await run('volumes data')).text, /data is shop_data/);
    assert.equal((await run('rollback')).exit, 0);
    assert.deepEqual(images(), ['app:1', 'app:2']);
  });

  it('lists both stacks', async () => {
    const { run } = await createProject();
    for (const line of ['ps', 'releases', 'volumes']) {
      const { text } = await run(line);
      for (const stack of ['shop', 'staging']) assert.match(text, new RegExp(`^\\s*${stack}`, 'm'), line);
    }
  });

  it('needs the name where a wrong guess would do harm, also if only one stack has that service', async () => {
    const { run } = await createProject();
    for (const line of [
      ...['exec web sh', 'exec mail sh', 'run web sh', 'forward db 5432', 'remove', 'secrets list', 'secrets set KEY'],
      ...['rollback --restore data', 'volumes delete data', 'volumes restore data', 'volumes keep data --empty'],
      ...['volumes restore staging_data --from data', 'volumes move data 10.42.1.10 --from-backup'],
      ...['rollback -y', 'restart -y', 'restart mail -y', 'scale web=2 -y', 'volumes move data 10.42.1.10 -y'],
    ]) {
      const { text, writes, questions, executed } = await run(line);
      assert.match(text, /^error: this project has several stacks/m, line);
      assert.deepEqual([writes, questions, executed], [0, [], []], line);
    }
  });

  it('takes the name as the first word of every command', async () => {
    const { run } = await createProject();
    for (const line of [
      ...['ps staging web', 'services staging web', 'releases staging', 'config staging', 'remove staging'],
      ...['restart staging', 'restart staging web', 'restart staging web mail', 'scale staging web=2'],
      ...['rollback staging', 'volumes staging', 'volumes staging data', 'volumes backup staging data'],
      ...[
        'volumes delete staging data --disk vol-0',
        'volumes restore staging data',
        'volumes move staging data 10.42.1.10',
      ],
      ...['volumes keep staging data', 'rollback staging --restore data', 'jobs staging web'],
    ]) {
      const { text, questions } = await run(line, 'n');
      assert.match([text, ...questions].join(), /staging/, line);
      assert.doesNotMatch(text, /shop_|several|no stack|no volume|too many/, line);
    }
    assert.doesNotMatch((await run('restart staging web', 'n')).text, /mail/);
    assert.match((await run('restart shop mail')).text, /no stack or service "shop_mail"/);
    for (const line of ['exec staging web ls -l', 'exec -T staging web -- ls -l', 'exec staging_web ls -l'])
      assert.deepEqual((await run(line)).executed, ['staging_web ls -l'], line);
    assert.match((await run('exec staging web -u root ls')).text, /Put Everswarm's options before staging/);
    assert.match((await run('exec staging web')).text, /the command to run in staging_web is missing/);
  });

  it('never takes staging for a production that does not run', async () => {
    const { run } = await createProject(['staging']);
    for (const line of ['rollback', 'restart', 'logs', 'exec web sh', 'volumes delete data'])
      assert.match((await run(line)).text, /several stacks/, line);
  });

  it('needs no name while only production runs, except for secrets', async () => {
    const { run } = await createProject(['']);
    assert.deepEqual((await run('exec web ls')).executed, ['shop_web ls']);
    assert.equal((await run('rollback --yes')).exit, 0);
    assert.match((await run('secrets set KEY')).text, /Name one: shop, staging/);
  });

  for (const words of ['staging', 'pr-1 -f compose.yaml -f staging.yaml --env-file staging.env']) {
    it(`leaves production alone if the user follows all advice after a failed \`deploy ${words}\``, async () => {
      const { run, files, images, swarm } = await createProject(['', words]);
      const stack = words.replace(/ .*/, '');
      files.set('compose.yaml', composeAt('3-crashes'));
      const { exit, text } = await run(`deploy ${words} --yes --cluster demo`);
      const advice = [...text.matchAll(/everswarm ([^`\n]+)/g)].map(([, line = '']) => line);
      assert.equal(exit, 1, text);
      assert.ok(advice.includes(`deploy ${words} --cluster demo`), text);
      files.set('compose.yaml', composeAt('4'));
      for (const line of advice.filter((one) => !one.startsWith('docs'))) {
        assert.match(line, new RegExp(`${stack}.* --cluster demo`));
        await run(line);
      }
      assert.equal(images()[0], 'app:2');
      assert.deepEqual(swarm.serving(`${stack}_web`), ['app:4']);
    });
  }
});

describe("the secrets of a recorded stack's env file", () => {
  it('are stored, changed and deployed from a fresh clone with nothing but its name', async () => {
    const inGit = {
      'cdk.json': cdkJsonWith({ staging: { files: ['compose.yaml'], envFiles: ['staging.env'] } }),
      'compose.yaml': 'name: shop\nservices: { web: { image: a, restart: always, environment: { KEY: $KEY } } }',
    };
    const world = await createSecretsWorld({ ...inGit, 'prod.env': 'KEY=marked-live', 'staging.env': 'KEY=marked-1' });
    await world.says(0, 'secrets import staging --yes');
    world.use({ ...inGit, 'prod.env': 'KEY=marked-live' });
    assert.match(await world.deployed('deploy staging'), /marked-1/);
    await world.says(0, 'secrets set staging KEY', 'marked-2');
    assert.match(await world.deployed('deploy staging'), /marked-2/);
    assert.match(await world.deployed('deploy'), /marked-live/);
  });
});
