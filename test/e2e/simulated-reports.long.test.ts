// The simulation judges the controller by the reports of simulated machines. So these must say what real ones say.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { documentFacts } from '../../lib/aws/ssm/documents/document-facts.ts';
import { documentScript } from '../../lib/aws/ssm/documents/documents.ts';
import type { DocumentKey } from '../../lib/base/document-names.ts';
import { parseJobReport } from '../../lib/controller/jobs/observe.ts';
import { parseAddressReport } from '../../lib/controller/observe/addresses.ts';
import { parseLoadReport } from '../../lib/controller/observe/reports/load-report.ts';
import { parseNetworkReport } from '../../lib/controller/observe/reports/network-report.ts';
import { parseProbeReport } from '../../lib/controller/observe/reports/probe-report.ts';
import { parseReservations } from '../../lib/controller/observe/reports/reservations-report.ts';
import { parseUsageReport } from '../../lib/controller/observe/reports/usage-report.ts';
import { parseServiceReport } from '../../lib/controller/observe/services.ts';
import { parseStartTrial } from '../../lib/controller/observe/start-trial.ts';
import { parseReplicaReport } from '../../lib/controller/replicas/observe.ts';
import { createBench, volume } from '../lab/machines/simulated/bench.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { MANAGER, sharedSwarm, WORKER } from './small-swarm.ts';

const INSTANCES = { [MANAGER]: 'i-0000000a', [WORKER]: 'i-0000000b' } as const;
type Address = keyof typeof INSTANCES;

/** Each machine gets one task, so that no scheduler has a choice. */
const ON_BOTH = '--replicas 2 --replicas-max-per-node 1';
const SERVICES = {
  web: `${ON_BOTH} --publish 8080:80 --label everswarm.host=a.example.com --label everswarm.drain=start-first`,
  scaled: `${ON_BOTH} --reserve-cpu 0.1 --label everswarm.replicas=2-4`,
  crowded: '--replicas 3 --replicas-max-per-node 1 --mount source=compared,target=/data',
  nightly: '--replicas 0 --label everswarm.schedule=@daily --label everswarm.notify=false',
};
/** Simulated services have this way to update. */
const COMMON = '--detach --no-resolve-image --update-order=start-first --update-failure-action=rollback';
const CREATE = Object.entries(SERVICES).map(
  ([name, options]) => `docker service create ${COMMON} --name ${name} ${options} busybox sleep 1d`,
);

interface Swarm {
  docker(line: string): Promise<string>;
  report(address: Address, key: DocumentKey): Promise<string>;
}

function parametersOf(key: DocumentKey): Record<string, string> {
  const defaults = Object.entries(documentFacts(key).parameters).map(([name, one]) => [name, one.default ?? '']);
  return { ...Object.fromEntries(defaults), step: 'check' };
}

async function realSwarm(): Promise<Swarm> {
  const swarm = await sharedSwarm('recent');
  const docker = (line: string) => swarm.succeed(MANAGER, line);
  for (const line of CREATE) await docker(line);
  await docker(`until [ "$(docker service ls | grep -c ' 2/')" = 3 ]; do sleep 0.2; done`);
  const scriptOf = (key: DocumentKey) =>
    documentScript('demo', key).replace(/\{\{ (\w+) \}\}/g, (_, name) => parametersOf(key)[name] ?? '');
  return { docker, report: (address, key) => swarm.succeed(address, scriptOf(key)) };
}

async function simulatedSwarm(): Promise<Swarm> {
  const bench = createBench();
  await bench.boot(INSTANCES[MANAGER], MANAGER, volume(1));
  await bench.ok(INSTANCES[MANAGER], 'swarm-init');
  await bench.boot(INSTANCES[WORKER], WORKER);
  await bench.ok(INSTANCES[WORKER], 'swarm-join', { role: 'worker', managers: MANAGER });
  await bench.clock.advance(30_000);
  const docker = async (line: string) => {
    const words = line.split(' ').map((word) => word.replaceAll("'", ''));
    const { stdout, stderr } = await bench.finish(bench.fleet.exec(INSTANCES[MANAGER], words));
    assert.equal(stderr, '');
    return stdout;
  };
  for (const line of CREATE) await docker(line);
  await bench.clock.advance(30_000);
  return {
    docker,
    report: async (address, key) => (await bench.ok(INSTANCES[address], key, parametersOf(key))).stdout,
  };
}

/** The names of the nodes and services, by the first 12 characters of their ids. */
async function namesIn({ docker }: Swarm): Promise<ReadonlyMap<string, string>> {
  const nodes = await docker("docker node ls --format '{{.ID}}={{.Hostname}}'");
  const services = await docker("docker service ls --format '{{.ID}}={{.Name}}'");
  return new Map(
    [...`${nodes}\n${services}`.matchAll(/^(\w{12})\w*=(.*)/gm)].map(([, id = '', name = '']) => [id, name]),
  );
}

/** The real machines boot as workers without a flavor. The simulated manager needs a volume, and has no settings. */
const FROM_BOOT = /\.(logicalId|settings|volumeMounted|software)$/;

/** One sorted line for each value, with names in the place of ids. Of a field in `varying`, only the type counts. */
function factsOf(value: unknown, names: ReadonlyMap<string, string>, varying: readonly string[]): string[] {
  const named = (text: string) => text.replace(/\b[0-9a-z]{25}\b/g, (id) => names.get(id.slice(0, 12)) ?? 'an id');
  const linesOf = (path: string, one: unknown): string[] => {
    if (one === undefined || FROM_BOOT.test(path)) return [];
    if (varying.some((field) => path.endsWith(`.${field}`))) return [`${path}: some ${typeof one}`];
    if (typeof one !== 'object' || one === null) return [`${path}: ${one}`];
    if (Array.isArray(one) || one instanceof Set) {
      return [...one].flatMap((item) => linesOf(`${path}[${item.name ?? item.id ?? item.service ?? ''}]`, item));
    }
    const entries = one instanceof Map ? [...one] : Object.entries(one);
    return entries.flatMap(([field, item]) => linesOf(`${path}.${field}`, item));
  };
  return linesOf('', value).map(named).sort();
}

interface Compared {
  readonly key: DocumentKey;
  readonly parse: (text: string, instanceId: string) => unknown;
  /** @default the manager */
  readonly on?: Address;
  /** Fields with times, sizes and counters, which differ between two real Swarms, too. */
  readonly varying: readonly string[];
}

const probeOf = (text: string) => Reflect.get(parseProbeReport(text), 'probe');
const SPACE = ['freeBytes', 'usedBytes', 'rootFreeBytes', 'usedInodes', 'freeInodes'];
const TIMES = ['clock', 'uptimeSeconds', 'certificateEnds', 'raftAge', 'quietFor', 'changedFor'];
/** The first probe installs the watchdog, whose state is `starting` until it has seen a connection last two minutes. */
const OF_PROBES = [...SPACE, ...TIMES, 'bootId', 'version', 'watchdog.state'];
const COMPARED: readonly Compared[] = [
  { key: 'probe', parse: probeOf, varying: OF_PROBES },
  { key: 'probe', parse: probeOf, varying: OF_PROBES, on: WORKER },
  { key: 'prove', parse: probeOf, varying: OF_PROBES },
  { key: 'addresses', parse: parseAddressReport, varying: ['createdAt'] },
  { key: 'services', parse: parseServiceReport, varying: ['changedFor'] },
  { key: 'loads', parse: parseLoadReport, varying: ['resources.memoryMiB'] },
  { key: 'jobs', parse: parseJobReport, varying: ['createdAt', 'changedAt'] },
  { key: 'replicas', parse: parseReplicaReport, varying: ['age', 'version'] },
  { key: 'reservations', parse: parseReservations, varying: [] },
  { key: 'usage', parse: parseUsageReport, varying: ['slot', 'cpus', 'memoryBytes', 'seconds'], on: WORKER },
  { key: 'start-trial', parse: parseStartTrial, varying: [], on: WORKER },
  { key: 'network', parse: parseNetworkReport, varying: SPACE, on: WORKER },
];

describe('simulated and real machines with the same Swarm', { skip: await unfitHost() }, () => {
  const swarms: Swarm[] = [];
  before(async () => {
    swarms.push(await simulatedSwarm(), await realSwarm());
  });

  for (const { key, parse, varying, on = MANAGER } of COMPARED) {
    it(`report the same in ${key} on a ${on === MANAGER ? 'manager' : 'worker'}`, async () => {
      const [simulated = [], real = []] = await Promise.all(
        swarms.map(async (swarm) => {
          const text = await swarm.report(on, key);
          return factsOf(parse(text, INSTANCES[on]) ?? assert.fail(text), await namesIn(swarm), varying);
        }),
      );
      const onlySimulated = simulated.filter((line) => !real.includes(line)).map((line) => `simulated ${line}`);
      const onlyReal = real.filter((line) => !simulated.includes(line)).map((line) => `real ${line}`);
      assert.deepEqual(simulated, real, [...onlySimulated, ...onlyReal].join('\n') || undefined);
    });
  }
});
