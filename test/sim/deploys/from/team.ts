/** A team with a real Git repository, which runs the real command line on the model of a Swarm. */

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse, stringify } from 'yaml';
import * as z from 'zod';
import type { SecretStore, SecretsRecord } from '../../../../lib/aws/stack-secrets.ts';
import { SERVES_ROLES_LABEL } from '../../../../lib/base/names.ts';
import { readIfPresent } from '../../../../lib/base/read-if-present.ts';
import type { CliWorld } from '../../../../lib/cli/command-context.ts';
import { runCli } from '../../../../lib/cli/run.ts';
import {
  countCommitsBehind,
  listAncestors,
  readOriginMarks,
  readProjectCommit,
} from '../../../../lib/cli/system/ask-git.ts';
import { createLocalInspector } from '../../../../lib/cli/system/inspect-local.ts';
import {
  CONTAINER,
  containerOf,
  imageOf,
  SERVICE_SPEC,
  variableOf,
  withValue,
} from '../../../../lib/services/docker/service-spec.ts';
import {
  packReleaseSpecs,
  unpackAskedSpecs,
  unpackPreviousServices,
} from '../../../../lib/services/plan/record/content.ts';
import { createCliWorld } from '../../../lib/cli/world.ts';
import { wishing } from '../../../lib/controller/plan/disks/with-disk.ts';
import type { Request } from '../../../lib/services/release/managers.ts';
import { createGitProject } from '../../../support/git-project.ts';
import { outputOf } from '../command.ts';
import { builtImage } from '../model/images.ts';
import { digestOf } from '../model/stack-deploy.ts';
import type { Seams } from '../seams.ts';
import { World } from '../world.ts';

type Files = Readonly<Record<string, string>>;

export interface Typing {
  readonly shell?: Files;
  /** Standard input, such as the value for `secrets set`. */
  readonly input?: string;
  /** @default the team's first clone */
  readonly folder?: string;
  /** Whether the release is stored as Everswarm 0.7.0 stores it. @default false */
  readonly isOld?: boolean;
}

const REFERENCES = z
  .array(
    z.union([
      z.string().transform((source) => ({ source, target: source })),
      z.object({ source: z.string(), target: z.string() }),
    ]),
  )
  .default([]);
const OBJECTS = z.record(z.string(), z.object({ name: z.string(), file: z.string() })).default({});
const SENT = z.looseObject({
  services: z.record(z.string(), z.looseObject({ secrets: REFERENCES, configs: REFERENCES })),
  secrets: OBJECTS,
  configs: OBJECTS,
});
const WRITES = z.array(z.looseObject({ body: SERVICE_SPEC }));

/** Adds secrets and configs to the model, which has none. @param contents collects their texts by name */
function planWithObjects(real: (request: Request) => object, request: Request, contents: Map<string, string>): object {
  const files = z.record(z.string(), z.string()).parse(request['files']);
  const textOf = (name: string) => Buffer.from(files[name.replace('./', '')] ?? '', 'base64').toString();
  const { secrets, configs, ...file } = SENT.parse(parse(textOf('compose.yaml')));
  for (const { name, file: path } of [...Object.values(secrets), ...Object.values(configs)])
    contents.set(name, textOf(path));
  const services = Object.entries(file.services).map(([name, { secrets: _, ...service }]) => [name, service]);
  const compose = Buffer.from(stringify({ ...file, services: Object.fromEntries(services) }, { version: '1.1' }));
  const plan = real({ ...request, files: { 'compose.yaml': compose.toString('base64') } });
  if (!('writes' in plan)) return plan;
  const writes = WRITES.parse(plan.writes).map((write) => {
    const own = file.services[write.body.Name?.replace(`${request['stack']}_`, '') ?? ''];
    const Secrets = own?.secrets.map(({ source, target }) => ({
      SecretName: secrets[source]?.name,
      File: { Name: target },
    }));
    const Configs = own?.configs.map(({ source, target }) => ({
      ConfigName: configs[source]?.name,
      File: { Name: target },
    }));
    const withSecrets = withValue(write.body, [...CONTAINER, 'Secrets'], Secrets);
    return { ...write, body: withValue(withSecrets, [...CONTAINER, 'Configs'], Configs) };
  });
  const known = Object('known' in plan && plan.known);
  const names = [...contents.keys()];
  return { ...plan, writes, known: { ...known, secrets: names, configs: [...known.configs, ...names] } };
}

/** The model's machines have no engine labels, so `deploy` would take them for too old to serve roles. */
function withServedRoles(plan: object): object {
  if (!('facts' in plan)) return plan;
  const facts = Object(plan.facts);
  const nodes = facts.nodes?.map((node: object) => ({ ...node, engineLabels: { [SERVES_ROLES_LABEL]: 'true' } }));
  return { ...plan, facts: { ...facts, nodes } };
}

function withoutSource(request: Request): Request {
  const stored = { data: String(request['data']) };
  const { subject: _, sourceHash: __, ...about } = JSON.parse(String(request['about']));
  const data = packReleaseSpecs(unpackPreviousServices(stored), unpackAskedSpecs(stored));
  return { ...request, data, about: JSON.stringify(about) };
}

function createMemoryStore(): SecretStore {
  const records = new Map<string, SecretsRecord>();
  const versions = new Map<string, string>();
  return {
    record: async (stack) => records.get(stack),
    putRecord: async (stack, record) => void records.set(stack, record),
    stacks: async () => [...records.keys()],
    read: async (stack, version) => versions.get(`${stack} ${version ?? records.get(stack)?.version}`),
    write: async (stack, version, text) => versions.getOrInsert(`${stack} ${version}`, text) === text,
    copiesIn: () => assert.fail('the cluster has no second Region'),
  };
}

const ROLE_TOKEN = 'T0kenT0kenT0ken';
const START = process.cwd();

/**
 * @param files the first commit, whose `.gitignore` may keep some of them out
 * @param cluster a cluster with further settings, such as roles
 */
export async function openTeam(files: Files, cluster = wishing()) {
  const project = createGitProject(files);
  const { folder, git, write } = project.linux;
  const world = new World(await createCliWorld(cluster), {});
  const { swarm } = world;
  const secrets = createMemoryStore();
  const contents = new Map<string, string>();
  /** The file `version` of each build, by the image's digest. */
  const builds = new Map<string, string>();
  const stored: string[] = [];

  const docker: CliWorld['docker'] = {
    ask: async () => ({ code: 0, output: '' }),
    async build() {
      const version = String(await readIfPresent('version'));
      const digest = digestOf(`${builds.size}`);
      builds.set(digest, version);
      swarm.engines.built.set(digest, builtImage({ volumes: [], data: [] }));
      return { kind: 'done', metadata: JSON.stringify({ 'containerimage.digest': digest }) };
    },
  };
  const versionOfImage = (image: string) => builds.get(image.replace(/.*@/, ''));
  /** The version of each migration that has started. */
  const migrations: (string | undefined)[] = [];
  swarm.on('start', (task) => {
    const version = versionOfImage(imageOf(task.spec));
    const isMigration = task.spec.Name?.endsWith('_migrate') === true;
    if (isMigration) migrations.push(version);
    const crashes = version === 'crashes' || variableOf(task.spec, 'KEY') === 'crashes';
    const end = crashes ? 'failed' : 'running';
    task.program = { phaseAt: (age) => (age < 2 ? 'starting' : isMigration ? 'complete' : end) };
  });

  /** Runs a command with `--yes`, and demands its exit code. */
  async function run(exit: number, line: string, { shell = {}, input = '', folder: cwd = folder, isOld }: Typing = {}) {
    const answer: Seams['answer'] = (real) => (request) => {
      if (request.action === 'begin') stored.push(String(request['data']));
      if (request.action === 'begin' && isOld) return real(withoutSource(request));
      const ids = Object.fromEntries([...contents.keys()].map((name) => [name, name]));
      if (request.action === 'previous') return { ...real(request), secrets: ids, configs: ids };
      return request.action === 'plan' ? withServedRoles(planWithObjects(real, request, contents)) : real(request);
    };
    const product = (cli: CliWorld, words: readonly string[]) =>
      runCli(
        {
          ...cli,
          docker,
          countCommitsBehind,
          listAncestors,
          variables: shell,
          readFile: readIfPresent,
          inspect: createLocalInspector(),
          marksOf: readOriginMarks,
          commitOf: readProjectCommit,
          readInput: async () => Buffer.from(input),
          connect: async (place) => ({ ...(await cli.connect(place)), secrets, readSecret: async () => ROLE_TOKEN }),
        },
        words[0] === 'ps' ? words.filter((word) => word !== '--yes') : words,
      );
    process.chdir(cwd);
    const command = world.type({ words: line.split(' '), stack: 'shop' }, { product, seams: { answer } });
    // Git answers in real time, so the virtual time must not run ahead.
    while (command.exit === undefined) await Promise.all([world.pass(1), sleep(command.writes > 0 ? 0 : 5)]);
    process.chdir(START);
    await world.rest(10);
    assert.deepEqual(world.findings.violations(), []);
    assert.equal(command.exit, exit, `${line}: ${outputOf(command)}`);
    return outputOf(command);
  }

  const specOf = (name: string) => swarm.services.get(name)?.spec ?? assert.fail(`there is no service ${name}`);
  const snapshot = () => structuredClone(swarm.servicesOf(null).map(({ spec }) => spec));
  return {
    ...{ world, folder, git, run, specOf, snapshot, migrations, stored, builds },
    write(changed: Files): void {
      for (const [name, text] of Object.entries(changed)) write(name, text);
    },
    remove: (name: string) => rmSync(join(folder, name), { recursive: true }),
    /** Commits these files, and returns the commit's short ID. */
    commit(subject: string, changed: Files = {}): string {
      for (const [name, text] of Object.entries(changed)) write(name, text);
      git('add', '--all');
      git('commit', '--allow-empty', '--message', subject);
      return git('rev-parse', '--short=7', 'HEAD').toString().trim();
    },
    /** Runs a command that must refuse, and must leave all services and releases as they are. */
    async refuses(line: string, reason: RegExp, typing?: Typing): Promise<void> {
      const [before, releases] = [snapshot(), stored.length];
      assert.match(await run(1, line, typing), reason);
      assert.deepEqual([snapshot(), stored.length], [before, releases]);
    },
    versionOf: (name: string) => versionOfImage(imageOf(specOf(name))),
    valueOf: (name: string, variable: string) => variableOf(specOf(name), variable),
    /** The text that a service finds in a secret, a config or a mounted file. */
    fileOf(name: string, target: string): string | undefined {
      const { Secrets, Configs } = containerOf(specOf(name));
      const secret = Secrets?.find(({ File }) => File?.Name === target)?.SecretName;
      return contents.get(secret ?? Configs?.find(({ File }) => File?.Name === target)?.ConfigName ?? '');
    },
    [Symbol.dispose]: project[Symbol.dispose],
  };
}
