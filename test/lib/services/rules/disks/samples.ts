import { STACK_LABEL } from '../../../../../lib/base/names.ts';
import { listHomes } from '../../../../../lib/cluster/disks/homes.ts';
import type { DiskRecord } from '../../../../../lib/cluster/disks/records.ts';
import type { Bundle } from '../../../../../lib/services/compose/bundle.ts';
import { fieldsTree } from '../../../../../lib/services/compose/values/tree.ts';
import { CONSTRAINTS, MOUNTS, type Mount, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import type { DiskFound, VolumeFacts } from '../../../../../lib/services/model/volume-facts.ts';
import { adjustVolumes } from '../../../../../lib/services/rules/disks/adjust-disks.ts';
import { copyAgainAfterRestore, mountFilesWithoutDisk } from '../../../../../lib/services/rules/disks/copy-steps.ts';
import { checkWriters } from '../../../../../lib/services/rules/result/check-writers.ts';
import { applyRules } from '../../../../../lib/services/rules/steps.ts';
import { checkStorage } from '../../../../../lib/services/rules/storage/check-storage.ts';
import { keepUnnamed } from '../../../../../lib/services/rules/unnamed/keep-unnamed.ts';
import { KNOWN } from '../../../../../lib/services/swarm/answers.ts';
import { parseSpec } from '../../../../../lib/spec/parse.ts';
import { diskBackupOf } from '../../../../../lib/spec/settings/disks.ts';
import { at, listAt, numberAt, textAt, type Values, withAny } from '../../json-paths.ts';
import { contextWith, messagesOf } from '../../plan-input.ts';
import { NOTHING_KNOWN } from '../../samples.ts';

export const [FIRST, SECOND, THIRD] = ['10.42.0.10', '10.42.1.10', '10.42.2.10'];
export const STORE = '10.42.1.20';
export const DAY = 86_400_000;
/** A group of workers that is a home. */
export const STORES = `stores: { flavor: swarm-worker, allocation: { logicalIds: [${STORE}] }, labels: { tier: db } }`;

/** Three managers and two workers, without a disk. */
export function factsWith(more: Partial<VolumeFacts> = {}, { group = '', managers = '' } = {}): VolumeFacts {
  const spec = parseSpec(`cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [${FIRST}, ${SECOND}, ${THIRD}] }, ${managers} }
  workers: { flavor: swarm-worker, allocation: { size: 2 } }
  ${group}
`);
  const subnets = ['a', 'b', 'c'].map((zone) => ({ id: zone, zone, cidr: '' }));
  const homes = listHomes({ spec, deployment: { subnets, launchTemplates: {} } }).map((home) => {
    return { ...home, instanceId: `i-${home.logicalId}` };
  });
  const machines = [
    ...homes.map(({ instanceId, logicalId, zone }) => ({ instanceId, name: logicalId, lasting: logicalId, zone })),
    { instanceId: 'i-worker', name: '10.42.2.99', lasting: 'i-worker', zone: 'c' },
  ];
  const nothing = { records: new Map(), orders: new Map(), disks: [], snapshots: [], prices: new Map() };
  return { homes, machines, ...nothing, backup: diskBackupOf(spec), now: 10 * DAY, ...more };
}

export function recordsOf(homes: Readonly<Record<string, string>>, more: Partial<DiskRecord> = {}) {
  const record = { sizeGiB: 10, since: 0, state: 'used', diskId: 'vol-00000001', ...more } as const;
  return new Map(Object.entries(homes).map(([volume, home]) => [volume, { volume, home, ...record }]));
}

export function diskOf(more: Partial<DiskFound> = {}): DiskFound {
  const state = { createdAt: 7 * DAY, isCurrent: true, attachedAt: undefined };
  return { id: 'vol-0000000a', volume: 'shop_data', sizeGiB: 20, zone: 'c', ...state, ...more };
}

/** A mount as Docker's command line makes it. */
export function mount(Source: string, labels: Readonly<Record<string, string>> = {}, more: Values = {}) {
  return {
    Type: 'volume',
    Source,
    Target: '/data',
    VolumeOptions: { Labels: { [STACK_LABEL]: 'shop', ...labels }, ...more },
  };
}

export const PLACEMENT = 'TaskTemplate.Placement.Constraints';
export const REPLICAS = 'Mode.Replicated.Replicas';

/** @param values by their paths, with dots */
export function specOf(name: string, mounts: readonly Mount[], values: Values = {}): ServiceSpec {
  const Name = name.includes('_') ? name : `shop_${name}`;
  const spec = {
    Name,
    Labels: { [STACK_LABEL]: Name.split('_')[0] ?? '' },
    TaskTemplate: { ContainerSpec: { Image: 'postgres:17', Mounts: [...mounts] } },
    Mode: { Replicated: { Replicas: 1 } },
  };
  return Object.entries(values).reduce<ServiceSpec>((all, [path, value]) => {
    const parts = path.startsWith('Labels.') ? ['Labels', path.slice('Labels.'.length)] : path.split('.');
    return withAny(all, parts, value);
  }, spec);
}

export const DB = specOf('db', [mount('shop_data')]);

export interface Situation {
  readonly running?: readonly ServiceSpec[];
  readonly facts?: VolumeFacts;
  /** @default files without any content */
  readonly bundle?: Bundle;
  readonly prune?: boolean;
  readonly isReturn?: boolean;
  /** Bytes of memory that each home has left. */
  readonly memory?: number;
  /** What all nodes report. @default nothing */
  readonly architecture?: string;
  /** The labels of the homes whose nodes are drained, by logical ID. */
  readonly drained?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** Adjusts the services of the stack `shop`. */
export function deploy(specs: readonly ServiceSpec[], situation: Situation = {}) {
  const { running = [], facts = factsWith(), prune = false, isReturn = false, memory = 0 } = situation;
  const { architecture = '', bundle } = situation;
  const services = running.map((spec) => ({
    name: textAt(spec, 'Name'),
    labels: at(spec, 'Labels'),
    mounts: listAt(spec, ...MOUNTS),
    constraints: listAt(spec, ...CONSTRAINTS),
  }));
  const ports = running.flatMap((spec) =>
    listAt(spec, 'EndpointSpec', 'Ports').map((port) => ({
      service: textAt(spec, 'Name'),
      published: numberAt(port, 'PublishedPort'),
      protocol: textAt(port, 'Protocol'),
      mode: textAt(port, 'PublishMode') ?? 'ingress',
    })),
  );
  const given = {
    tree: isReturn ? undefined : (bundle?.tree ?? fieldsTree([], { file: 'compose.yaml', line: 1, column: 1 })),
    results: bundle?.results ?? {},
    planned: specs.map((spec) => ({
      name: textAt(spec, 'Name')?.replace('shop_', '') ?? '',
      spec,
      current: running.find((one) => textAt(one, 'Name') === textAt(spec, 'Name')),
      entry: undefined,
    })),
    pruned: running.filter(
      ({ Name }) => prune && Name?.startsWith('shop_') && !specs.some((spec) => spec.Name === Name),
    ),
    known: KNOWN.parse({ ...NOTHING_KNOWN, services, ports }),
    nodes: facts.machines.map(({ instanceId, name }) => {
      const labels = situation.drained?.[name];
      const node = { id: '', role: '', architecture, engineLabels: {}, isReady: true };
      return { ...node, hostname: instanceId, labels: labels ?? {}, isActive: labels === undefined, cpus: 0, memory };
    }),
  };
  const context = contextWith(given, { command: isReturn ? 'rollback' : 'deploy', prune, volumes: facts });
  const adjusted = applyRules(
    [
      { adjustAll: keepUnnamed },
      { adjustAll: adjustVolumes },
      { adjust: copyAgainAfterRestore },
      ...(isReturn ? [] : [{ adjust: mountFilesWithoutDisk }]),
      {
        check(service, now) {
          const state = {
            ...now,
            changes: [],
            owned: { withData: new Set<string>(), remembered: new Map(), unrecorded: [] },
          };
          return [...checkStorage(service, state), ...checkWriters(service, state)];
        },
      },
    ],
    context,
  );
  const { lines, notes, warnings, problems } = messagesOf(adjusted.flatMap(({ findings }) => findings));
  const text = (all: readonly string[]): string => [...new Set(all)].join('\n');
  return {
    specs: adjusted.map(({ spec }) => spec),
    /** The wish of each service for a volume. */
    wishes: (volume = 'shop_data') => adjusted.map(({ spec }) => textAt(spec, 'Labels', `everswarm.disk.${volume}`)),
    lines: text(lines),
    notes: text(notes),
    warnings: text(warnings),
    problems: text(problems.map(({ found, remedy }) => `${found}. Use ${remedy}`)),
  };
}
