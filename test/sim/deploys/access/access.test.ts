import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runCli } from '../../../../lib/cli/run.ts';
import { createCliWorld } from '../../../lib/cli/world.ts';
import { wishing } from '../../../lib/controller/plan/disks/with-disk.ts';
import { withIngress } from '../../../support/ingress.ts';
import { runSeeds } from '../campaign.ts';
import { outputOf, type Product } from '../command.ts';
import { shopAt } from '../scripts/shop.ts';
import { World } from '../world.ts';
import { KEYS, passes, VISITORS } from './visitors.ts';

const [OLD = '', NEW = ''] = KEYS;
const [OFFICE, HOME] = ['203.0.113.0/24', '198.51.100.7'];
const EVERYBODY = VISITORS.map(({ name }) => name).join();

type Labels = Readonly<Record<string, string>>;
const open = (name: string): Labels => ({ 'everswarm.host': `${name}.example.com` });
const closed = (name: string, { key, allow }: { readonly key?: string; readonly allow?: string }): Labels => ({
  'everswarm.private-host': `${name}.example.com`,
  ...(key && { 'everswarm.key': key }),
  ...(allow && { 'everswarm.allow': allow }),
});

interface Choices {
  readonly image?: string;
  /** The person types this at the prompt. @default the command has `--yes` */
  readonly answer?: string;
  /** The text of `.env`, beside a file that names its stack `shop`. */
  readonly variables?: string;
}

/** The real command line on the model of a Swarm. */
async function newCluster() {
  const world = new World(await createCliWorld(withIngress(wishing(), {}, { domain: 'example.com', zone: 'Z1' })), {});
  const questions: string[] = [];
  async function run(line: string, sites?: Record<string, Labels>, { image, answer, variables = '' }: Choices = {}) {
    const server = {
      image: image ?? `app:${world.commands.length}`,
      healthcheck: { test: ['CMD', 'a'] },
      ports: ['80'],
    };
    const services = Object.entries(sites ?? {}).map(([name, labels]) => [name, { ...server, deploy: { labels } }]);
    const files = new Map([
      ['/builds/shop/compose.yaml', JSON.stringify({ name: 'shop', services: Object.fromEntries(services) })],
      ['/builds/shop/.env', variables],
    ]);
    const product: Product = (cli, words) => {
      const readFile = async (path: string) =>
        files.has(path) ? Buffer.from(files.get(path) ?? '') : cli.readFile(path);
      const ask = async (question: string) => {
        questions.push(question);
        return answer;
      };
      const typed = words.filter((word) => word !== '--yes' || answer === undefined);
      return runCli({ ...cli, readFile, terminal: { ...cli.terminal, ask } }, typed);
    };
    const checkout = sites && ({ project: shopAt({ number: 1 }, false), clone: 'shallow', folder: 'shop' } as const);
    const command = world.type({ words: line.split(' '), stack: 'shop', checkout }, { product });
    await world.rest(20);
    assert.deepEqual(world.findings.violations(), []);
    return `${command.exit}: ${outputOf(command)}`;
  }
  const admitted = (name: string) =>
    VISITORS.flatMap((visitor) => (passes(world.swarm, `${name}.example.com`, visitor) ? visitor.name : [])).join();
  return { run, admitted, questions };
}

describe('a private host becomes public', () => {
  const PRIVATE = { web: closed('shop', { key: OLD }) };

  it('not with --yes, but with the flag that names it', async () => {
    const { run, admitted } = await newCluster();
    await run('deploy', PRIVATE);
    const refused = await run('deploy --make-public other.example.com', { web: open('shop') });
    assert.match(refused, /^2: .*would open shop\.example\.com to everybody.*`--make-public shop\.example\.com`/);
    assert.equal(admitted('shop'), 'the holder of key 1');
    assert.match(await run('deploy --make-public shop.example.com', { web: open('shop') }), /^0: /);
    assert.equal(admitted('shop'), EVERYBODY);
    await run('remove shop');
    assert.match(await run('deploy', { web: open('shop') }), /^0: /);
  });

  it('with an answer to a question that names it', async () => {
    const { run, admitted, questions } = await newCluster();
    await run('deploy', PRIVATE);
    await run('deploy', { web: open('shop') }, { answer: 'n' });
    assert.equal(admitted('shop'), 'the holder of key 1');
    await run('deploy', { web: open('shop') }, { answer: 'y' });
    assert.equal(admitted('shop'), EVERYBODY);
    assert.match(questions.join(), /^This makes shop\.example\.com public\. Deploy this/);
  });

  it('not after its stack was removed, also under the name of another service, stack or host', async () => {
    const { run } = await newCluster();
    await run('deploy', PRIVATE);
    await run('remove shop');
    for (const [line, sites] of [
      ['deploy', { site: open('shop') }],
      ['deploy other', { web: open('shop') }],
      ['deploy', { web: open('www') }],
    ] as const) {
      assert.match(await run(line, sites), /^2: .*It was private when it last ran/);
    }
  });

  it('for good, also if its service later gets its former name again', async () => {
    const { run } = await newCluster();
    await run('deploy', PRIVATE);
    await run('deploy --prune --make-public shop.example.com', { site: open('shop') });
    assert.match(await run('deploy --prune', { web: open('shop') }), /^0: /);
  });

  it('not by a rollback with --yes that brings its pruned service back', async () => {
    const { run, admitted } = await newCluster();
    const web = open('shop');
    await run('deploy', { web, admin: open('admin') });
    await run('deploy', { web, admin: closed('admin', { key: NEW }) });
    await run('deploy --prune', { web });
    assert.match(await run('rollback shop --to 1'), /^0: .*admin stays as private.*--make-public admin\.example\.com/);
    assert.equal(admitted('admin'), 'the holder of key 2');
    await run('rollback shop --to 1 --make-public admin.example.com');
    assert.equal(admitted('admin'), EVERYBODY);
  });

  it('not by a misspelt label, which only gets a warning on a host that is public already', async () => {
    const { run } = await newCluster();
    const misspelt = { web: { ...open('shop'), 'everswarm.allowed': OFFICE } };
    assert.match(await run('deploy', misspelt), /^2: .*everswarm\.allowed.*would be open to everybody/);
    assert.match(
      await run('deploy', { web: { ...open('shop'), 'everswarm.relase': 'a' } }),
      /^0: .*everswarm\.release/,
    );
    assert.match(await run('deploy', misspelt), /^0: .*warning: web has the label everswarm\.allowed/);
  });
});

describe('an ended key', () => {
  const BEFORE = { web: closed('shop', { key: OLD }), admin: closed('admin', { key: OLD }) };
  const web = closed('shop', { key: NEW });

  it('does not return with a pruned service, which gets the key that took its place', async () => {
    const { run, admitted } = await newCluster();
    await run('deploy', BEFORE);
    await run('deploy --prune --rollback', { web }, { image: 'app:2-answers-503' });
    assert.deepEqual([admitted('shop'), admitted('admin')], ['the holder of key 2', 'the holder of key 2']);
  });

  it('leaves such a service closed if the new key was only for another host', async () => {
    const { run, admitted } = await newCluster();
    await run('deploy', BEFORE);
    await run('deploy', { web });
    await run('deploy --prune', { web });
    assert.match(await run('rollback shop --to 1', undefined, { answer: 'y' }), /^0: .*admin admits no request/);
    assert.deepEqual([admitted('shop'), admitted('admin')], ['the holder of key 2', '']);
  });
});

describe('a new range', () => {
  const AT_OFFICE = '203.0.113.5,203.0.113.200';
  const [narrow, wide] = [OFFICE, `${OFFICE}, ${HOME}`].map((allow) => ({ web: closed('shop', { allow }) }));

  it('is admitted only by a release that succeeds', async () => {
    const { run, admitted } = await newCluster();
    await run('deploy', narrow);
    for (const [flags, image] of [
      [' --rollback', 'app:2-answers-503'],
      [' --no-wait', 'app:3-crashes'],
      ['', 'app:4-answers-503'],
    ] as const) {
      await run(`deploy${flags}`, wide, { image });
      assert.equal(admitted('shop'), AT_OFFICE, image);
    }
    assert.match(await run('deploy', wide), /^0: /);
    assert.equal(admitted('shop'), `${AT_OFFICE},${HOME}`);
  });

  it('returns with a rollback only if a person answers its question', async () => {
    const { run, admitted } = await newCluster();
    await run('deploy', wide);
    await run('deploy', narrow);
    assert.match(await run('rollback shop --to 1'), /^0: .*web stays as private as it is now/);
    assert.equal(admitted('shop'), AT_OFFICE);
    await run('rollback shop --to 1', undefined, { answer: 'y' });
    assert.equal(admitted('shop'), `${AT_OFFICE},${HOME}`);
  });
});

it('a COMPOSE_PROJECT_NAME that contradicts the file stops a change, unless the command names the stack', async () => {
  const { run } = await newCluster();
  const [sites, variables] = [{ web: {} }, 'COMPOSE_PROJECT_NAME=staging\n'];
  await run('deploy', sites, { image: 'app:1' });
  assert.match(await run('deploy', sites, { image: 'app:1', variables }), /^0: /);
  assert.match(
    await run('deploy', sites, { variables }),
    /^2: .*`everswarm deploy staging\b[^`]*`, or `everswarm deploy shop\b/,
  );
  for (const stack of ['staging', 'shop']) assert.match(await run(`deploy ${stack}`, sites, { variables }), /^0: /);
});

it('the simulation of access admits no visitor by accident: seed 1', async () => {
  const { failures, counts } = await runSeeds({ stories: 'access', from: 1, seeds: 1 });
  assert.deepEqual(failures, []);
  assert.ok(counts.has('visitors newly admitted'));
});
