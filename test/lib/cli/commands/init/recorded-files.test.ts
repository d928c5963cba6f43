import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import * as fc from 'fast-check';
import { readIfPresent } from '../../../../../lib/base/read-if-present.ts';
import {
  COMPOSE_KEY,
  ComposeRecordError,
  readComposeRecords,
  STACKS_KEY,
  withComposeRecord,
} from '../../../../../lib/cli/project/compose-record.ts';
import { formatComposeOptions } from '../../../../../lib/services/model/compose-options.ts';
import { project } from './project.ts';

const START = process.cwd();
afterEach(() => process.chdir(START));

const service = (name: string) => `{ ${name}: { image: "a:\${TAG:-none}", restart: always }`;
const file = (name: string) =>
  `services: ${service(name)}, tools: { image: b, restart: always, profiles: [tools] } }\n`;
const FILES = {
  '.git/HEAD': '',
  'docker-compose.yml': file('laptop'),
  'deploy/prod.yml': file('web'),
  'staging.yml': file('staging'),
  'prod.env': 'TAG=prod',
  'staging.env': 'TAG=staging',
  'src/main.py': '',
};
const OPTIONS = ['-f', 'deploy/prod.yml', '--env-file', 'prod.env', '--compose-profile', 'tools'];
const RECORD = { files: ['deploy/prod.yml'], envFiles: ['prod.env'], profiles: ['tools'] };
const PRODUCTION = 'web=a:prod tools=b';

async function open(files: Readonly<Record<string, string>> = FILES) {
  const opened = await project(files);
  const { cli, folder, read } = opened;
  cli.world.readFile = readIfPresent;
  process.chdir(folder);
  return {
    ...opened,
    setUp: (...words: readonly string[]) => opened.init('--yes', '--no-check', ...words),
    readRecord: () => JSON.parse(read('cdk.json')).context[COMPOSE_KEY],
    /** Runs `config`, and sums up the services with their images. */
    async config(...words: readonly string[]) {
      const { exit, out, notes } = await cli.run('config', '-o', 'json', ...words);
      const services = Object.entries<{ image: string }>(exit === 0 ? JSON.parse(out.join('\n')).services : {});
      return {
        exit,
        said: notes.join('\n'),
        services: services.map(([name, one]) => `${name}=${one.image}`).join(' '),
      };
    },
  };
}

async function openRecorded(more = {}) {
  const opened = await open({ ...FILES, ...more });
  const { exit, said } = await opened.setUp(...OPTIONS);
  assert.equal(exit, 0, said);
  return { ...opened, said };
}

describe('the options of init', () => {
  it('are recorded, so that deploy needs none', async () => {
    const { readRecord, said, config } = await openRecorded();
    assert.deepEqual(readRecord(), RECORD);
    assert.match(said, /^ {2}everswarm deploy {2}/m);
    const { services, said: notes } = await config();
    assert.equal(services, PRODUCTION);
    assert.match(notes, /^info: using -f deploy\/prod.yml --compose-profile tools --env-file prod.env, as cdk.json/);
  });

  it('are recorded relative to the project, and not without options', async () => {
    const { setUp, readRecord, folder } = await open();
    await setUp();
    assert.equal(readRecord(), undefined);
    await setUp('-f', join(folder, 'deploy/prod.yml'), '-f', './staging.yml');
    assert.deepEqual(readRecord(), { files: ['deploy/prod.yml', 'staging.yml'] });
  });

  it('count in a subfolder, unless that folder is an app of its own', async () => {
    const { config, folder } = await openRecorded({
      'blog/compose.yaml': file('blog'),
      'deploy/compose.yaml': file('b'),
    });
    const expected = { src: PRODUCTION, deploy: PRODUCTION, blog: 'blog=a:none' };
    for (const [name, services] of Object.entries(expected)) {
      process.chdir(join(folder, name));
      assert.equal((await config()).services, services);
    }
    assert.match((await config()).said, /its own compose.yaml, so .* none of the options that \.\.\/cdk.json records/);
  });

  it('give way to typed options, and all of them to -f', async () => {
    const { config } = await openRecorded();
    assert.equal((await config('--env-file', 'staging.env')).services, 'web=a:staging tools=b');
    assert.equal((await config('--compose-profile', 'other')).services, 'web=a:prod');
    assert.equal((await config('-f', 'staging.yml')).services, 'staging=a:none');
    assert.equal((await config('-f', 'deploy/prod.yml')).services, 'web=a:none');
  });

  it("don't fill the gaps of a typed env file with the values of production", async () => {
    const { config } = await openRecorded({ 'other.env': 'OTHER=1' });
    assert.equal((await config('--env-file', 'other.env')).services, 'web=a:none tools=b');
  });

  it('give way to COMPOSE_FILE only where no default file is', async () => {
    const { config, cli } = await openRecorded();
    cli.variables['COMPOSE_FILE'] = 'staging.yml';
    const beside = await config();
    assert.equal(beside.services, PRODUCTION);
    assert.match(beside.said, /not the files of COMPOSE_FILE. To deploy those, add -f staging.yml/);
    rmSync('docker-compose.yml');
    assert.equal((await config()).services, 'staging=a:none');
    delete cli.variables['COMPOSE_FILE'];
    writeFileSync('.env', 'COMPOSE_FILE=./deploy/prod.yml');
    assert.equal((await config()).services, PRODUCTION);
  });

  it('count for a later init, also without the env file, and --update never changes them', async () => {
    const { setUp, all } = await openRecorded();
    rmSync('prod.env');
    const before = all();
    for (const words of [[], ['--update']]) assert.doesNotMatch((await setUp(...words)).said, /looks like|error/);
    assert.deepEqual(all(), before);
    const { said } = await setUp('--update', '-f', 'staging.yml');
    assert.equal(all()['cdk.json'], before['cdk.json']);
    assert.match(said, /--update never changes.*everswarm deploy -f staging.yml /s);
  });

  it('stay in the suggested command if the user declines the record', async () => {
    const { setUp, init, cli, readRecord } = await open();
    await setUp('--update', ...OPTIONS);
    cli.answers.push('n');
    const { said } = await init('--no-check', '--service', 'none', ...OPTIONS);
    assert.equal(readRecord(), undefined);
    assert.match(said, /everswarm deploy -f deploy\/prod.yml --compose-profile tools --env-file prod.env /);
  });
});

describe('a record that somebody has edited', () => {
  const settings = (record: unknown, key = COMPOSE_KEY) =>
    JSON.stringify({ app: 'node .everswarm/app.ts', context: { [key]: record } }, undefined, 2);
  const configWith = async (text: string, ...words: readonly string[]) =>
    (await open({ ...FILES, 'cdk.json': text })).config(...words);

  it('works as Windows saves it', async () => {
    const text = settings({ ...RECORD, files: ['.\\deploy\\prod.yml'] });
    assert.equal((await configWith(`\ufeff${text.replaceAll('\n', '\r\n')}`)).services, PRODUCTION);
  });

  const mistakes = [
    [settings({ files: ['gone.yml'] }), /cdk.json records the Compose file gone.yml, but there is no such file/],
    [settings({ ...RECORD, envFiles: ['gone.env'] }), /--env-file gone.env, as cdk.json records.*does not exist/s],
    [settings({ files: 'staging.yml' }), /compose > files is "staging.yml".*Use a list such as/s],
    [settings({ files: [] }), /compose > files is \[\]/],
    [settings({ ...RECORD, envFile: ['a'] }), /has the field "envFile".*files, envFiles, profiles/s],
    [settings(['staging.yml']), /compose is \["staging.yml"\].*Use \{ "files"/s],
    [settings(RECORD, 'everswarm:Compose'), /under "everswarm:Compose", where they don't count/],
    [settings(RECORD).replace('/prod', '\\prod'), /cdk.json is not valid JSON.*backslash/s],
    [settings(RECORD).replace('/prod', '\\test'), /files is \["deploy\\test.yml"\].*with \/ in paths/s],
  ] as const;
  for (const [text, message] of mistakes) {
    it(`never falls back to the default file: ${message.source}`, async () => {
      const { exit, said } = await configWith(text);
      assert.equal(exit, 2);
      assert.match(said, message);
      assert.equal((await configWith(text, '-f', 'staging.yml')).exit, 0);
    });
  }

  it('gets a note if the file is empty', async () => {
    assert.match((await configWith('')).said, /cdk.json is not valid JSON, so this command uses no recorded Compose/);
  });

  it('is read as it was written, or refused with a message', async () => {
    const name = fc.stringMatching(/^[\w ./$'"é-]{1,9}$/);
    const options = fc.record({ files: fc.tuple(name, name), envFiles: fc.array(name), profiles: fc.array(name) });
    await fc.assert(
      fc.property(options, (one) =>
        assert.deepEqual(readComposeRecords(withComposeRecord('{}', one), '').first, { ...one }),
      ),
    );
    const field = fc.constantFrom('files', 'envFiles', 'profiles', 'other');
    await fc.assert(
      fc.property(fc.oneof(fc.jsonValue(), fc.dictionary(field, fc.jsonValue())), (value) => {
        try {
          assert.ok(readComposeRecords(settings(value), 'cdk.json').first?.files[0]);
        } catch (error) {
          assert.ok(error instanceof ComposeRecordError, String(error));
        }
      }),
    );
  });
});

describe('init --stack in a project that is set up', () => {
  const STAGING = ['--stack', 'test', '-f', 'staging.yml', '--env-file', 'staging.env'];
  const stacksIn = (cdkJson: string) => JSON.parse(cdkJson).context[STACKS_KEY];

  it('records a further stack, and changes nothing for the first', async () => {
    const { setUp, config, read, all, readRecord, cli } = await openRecorded();
    const { 'cdk.json': _, '.gitignore': __, '.dockerignore': ___, ...others } = all();
    const { exit, said } = await setUp(...STAGING);
    assert.equal(exit, 0, said);
    assert.match(said, /everswarm deploy test {2}/);
    assert.partialDeepStrictEqual(all(), others);
    assert.deepEqual(readRecord(), RECORD);
    assert.deepEqual(stacksIn(read('cdk.json')), { test: { files: ['staging.yml'], envFiles: ['staging.env'] } });
    assert.match((await setUp('--stack', 'test')).said, /No file has changed/);
    assert.equal((await setUp()).exit, 0);
    for (const words of [[], ['pr-1']]) assert.equal((await config(...words)).services, PRODUCTION);
    assert.equal((await config('test')).services, 'staging=a:staging');
    assert.equal((await config('test', '-f', 'docker-compose.yml')).services, 'laptop=a:none');
    process.chdir('src');
    cli.variables['COMPOSE_FILE'] = '../docker-compose.yml';
    assert.equal((await config('test')).services, 'staging=a:staging');
  });

  it("gives it the first stack's Compose files, but never its env files or profiles", async () => {
    const { setUp, config } = await openRecorded();
    assert.equal((await setUp('--stack', 'demo')).exit, 0);
    assert.equal((await config('demo')).services, 'web=a:none');
  });

  it('also finds it by COMPOSE_PROJECT_NAME', async () => {
    const cdkJson = { context: { [COMPOSE_KEY]: RECORD, [STACKS_KEY]: { test: { files: ['staging.yml'] } } } };
    const { config, cli } = await open({ ...FILES, 'cdk.json': JSON.stringify(cdkJson) });
    cli.variables['COMPOSE_PROJECT_NAME'] = 'test';
    assert.equal((await config()).services, 'staging=a:none');
  });

  for (const [words, message] of [
    [['--stack', 'my stack', '-f', 'staging.yml'], /--stack is "my stack"/],
    [['--stack', 'test', '-f', 'missing.yml'], /there is no file missing.yml/],
    [['--stack', 'web'], /web is the name of a service/],
    [['--stack', 'test', '-f', 'staging.yml', '--domain', 'a.org'], /--domain can't apply to it/],
  ] as const) {
    it(`refuses ${words.join(' ')}`, async () => {
      const { setUp, all } = await openRecorded();
      const before = all();
      const { exit, said } = await setUp(...words);
      assert.notEqual(exit, 0);
      assert.match(said, message);
      assert.deepEqual(all(), before);
    });
  }

  for (const [context, message] of [
    [{ [STACKS_KEY]: { test: { files: 'a.yml' } } }, /everswarm:stacks > test > files is "a.yml"/],
    [{ [STACKS_KEY]: { files: ['a.yml'] } }, /Use { "staging": /],
    [{ [STACKS_KEY]: { 'a b': { files: ['a.yml'] } } }, /"a b", which can't be the name of a stack/],
    [{ [STACKS_KEY]: { test: { files: ['gone.yml'] } } }, /records the Compose file gone.yml/],
    [{ 'everswarm:stack': { test: { files: ['a.yml'] } } }, /as "everswarm:stacks"/],
  ] as const) {
    it(`never falls back to the files of the first stack: ${message.source}`, async () => {
      const cdkJson = JSON.stringify({ context: { [COMPOSE_KEY]: RECORD, ...context } });
      const { exit, said } = await (await open({ ...FILES, 'cdk.json': cdkJson })).config('test');
      assert.equal(exit, 2);
      assert.match(said, message);
    });
  }
});

describe('printed options', () => {
  it('reach the command unchanged through a shell', async () => {
    const letters = fc.constantFrom(...'a $`"\'\\!*~;&|()#%é\n');
    const files = await fc.sample(fc.string({ unit: letters, minLength: 1, maxLength: 6 }), { numRuns: 300, seed: 1 });
    const printed = execFileSync('bash', ['-c', `printf '%s\\0' ${formatComposeOptions({ files })}`]).toString();
    assert.deepEqual(
      printed.split('\0').slice(0, -1),
      files.flatMap((path) => ['-f', path]),
    );
  });
});

describe('plain init in a project with a file for production', () => {
  const LAPTOP = { 'docker-compose.yml': 'services: { web: { image: a, ports: ["80"] } }\n' };

  it('names the file before it edits another one, and continues with --yes', async () => {
    const { setUp, read, readRecord } = await open({ ...LAPTOP, 'docker-compose.prod.yml': file('web') });
    const { exit, said } = await setUp();
    assert.equal(exit, 0);
    assert.match(
      said,
      /^note: docker-compose.prod.yml looks like .* -f docker-compose.prod.yml\n.*docker-compose.yml gets/s,
    );
    assert.deepEqual([read('docker-compose.prod.yml'), readRecord()], [file('web'), undefined]);
  });

  it('lets a person stop before it writes a placeholder', async () => {
    const files = { 'docker/production/compose.yaml': file('web') };
    const { init, cli, all } = await open(files);
    cli.answers.push('n');
    const { exit, said } = await init('--no-check');
    assert.notEqual(exit, 0);
    assert.match(said, /writes a new compose.yaml.*everswarm init ".*My Shop" -f docker\/production\/compose.yaml\n/s);
    assert.deepEqual(all(), files);
  });

  it('suggests both files if the second one only overrides the first', async () => {
    const { setUp } = await open({ ...LAPTOP, 'compose.prod.yaml': 'services: { web: { restart: always } }' });
    assert.match((await setUp()).said, / -f docker-compose.yml -f compose.prod.yaml\n/);
  });

  it('is silent about other YAML files, about included files, and with -f', async () => {
    const { setUp } = await open({
      'docker-compose.yml': 'include: [./prod/db.yml]\nservices: { web: { image: a } }\n',
      'prod/db.yml': file('db'),
      'config/services_prod.yaml': 'services: { mailer: { class: A } }',
      'config/production.yml': 'port: 80',
      'products/compose.yaml': file('a'),
      'node_modules/a/compose.prod.yaml': file('a'),
      'deploy/compose.test.yaml': file('a'),
    });
    assert.doesNotMatch((await setUp()).said, /for production/);
    writeFileSync('production.yml', file('web'));
    assert.match((await setUp()).said, /^note: production.yml looks like/);
    assert.doesNotMatch((await setUp('-f', 'docker-compose.yml')).said, /for production/);
  });
});

describe('the next steps of init', () => {
  it('create each external network between the cluster and the deployment', async () => {
    const networks = 'networks: { proxy: { external: true, name: edge }, unused: { external: true } }';
    const { setUp } = await open({ 'compose.yaml': `services: { web: { image: a, networks: [proxy] } }\n${networks}` });
    const { said } = await setUp('--profile', 'work');
    const steps = [...said.matchAll(/^ {2}((?:npx|everswarm) .*?) {2}/gm)].map(([, command]) => command);
    assert.deepEqual(steps.slice(1), [
      'npx cdk deploy --profile work',
      'everswarm docker --profile work -- network create --driver overlay edge',
      'everswarm deploy --profile work',
    ]);
  });
});

describe('a .env that the Dockerfile copies between its stages', () => {
  const STAGES = 'FROM golang AS builder\nWORKDIR /app\nCOPY . .\nFROM alpine\n';
  async function setUpWith(dockerfile: string) {
    const compose = 'services: { web: { build: ., restart: always, env_file: .env } }';
    const opened = await open({ 'compose.yaml': compose, Dockerfile: dockerfile, '.env': 'DB_PASSWORD=q8Wn2xLp7Rt4' });
    await opened.setUp();
    return { ...opened, isIgnored: opened.read('.dockerignore').split('\n').includes('.env') };
  }

  it('stays in the build, and config says how to go on', async () => {
    for (const dockerfile of [
      `${STAGES}COPY --from=builder /app/.env .env`,
      `${STAGES}COPY --from=0 /app/main /app/.env* ./`,
      `${STAGES}COPY --from=builder /app/.env /a/\nFROM alpine\nCOPY --from=1 /a /a`,
      'FROM golang AS builder\nCOPY . .\nFROM alpine\nCOPY --from=builder /go/.env /',
    ]) {
      const { isIgnored, config } = await setUpWith(dockerfile);
      assert.equal(isIgnored, false, dockerfile);
      assert.match(
        (await config()).said,
        /a Dockerfile that doesn't name it.*x-everswarm \.\/\.env: send/s,
        dockerfile,
      );
    }
  });

  it('is still kept out of an image that only takes it along', async () => {
    for (const copies of ['/app /app', '/app/* /app/', '/app /app\nCOPY --from=builder /etc/.env /etc/'])
      assert.equal((await setUpWith(`${STAGES}COPY --from=builder ${copies}`)).isIgnored, true, copies);
  });
});
