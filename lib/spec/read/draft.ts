import { JSON_VALUE, type Json } from '../../base/json-value.ts';
import { type EngineSettings, readEngine } from '../engine/engine-fields.ts';
import { CUSTOM_FLAVOR, PARAMETER_NAME } from '../flavors/custom-flavor.ts';
import { readAllocation } from '../groups/allocation.ts';
import { namedAmi } from '../groups/ami.ts';
import { checkFallbackTypes } from '../groups/fallback-types.ts';
import { architectureOf } from '../groups/instance-type.ts';
import { BACKUP, readBackup } from '../settings/backup.ts';
import { readDiskSettings, VOLUMES } from '../settings/disks.ts';
import { GITHUB, readGitHub } from '../settings/github.ts';
import { INGRESS, readIngressSpec } from '../settings/ingress.ts';
import { checkLogDriver } from '../settings/logs.ts';
import { defaultOverlay } from '../settings/network.ts';
import { NOTIFY, readNotify } from '../settings/notify.ts';
import { REGISTRIES, readRegistries } from '../settings/registries.ts';
import { BUCKETS, ROLES, readAccess } from '../settings/roles.ts';
import type {
  Allocation,
  AmiChoice,
  ClusterSpec,
  DiskSettings,
  FlavorName,
  GroupSpec,
  IngressSpec,
  LogsName,
  NetworkSpec,
  NotifySpec,
  OverlaySpec,
  RegistrySpec,
  VolumeSpec,
} from '../spec.ts';
import {
  AMI_FIELDS,
  CLUSTER_FIELDS,
  GROUP_FIELDS,
  INIT_COMMAND,
  LABEL_KEY,
  LABEL_VALUE,
  NAME,
  NAME_ALLOWED,
  NETWORK_FIELDS,
  OVERLAY_FIELDS,
  SYSCTL_KEY,
  SYSCTL_VALUE,
  VOLUME_FIELDS,
} from './fields.ts';
import { isObject } from './is-object.ts';
import type { SpecPath, SpecProblems } from './problems.ts';
import { isPrototypeKey } from './prototype-keys.ts';
import { readFields, readValue } from './read-fields.ts';
import { readUpdate } from './read-update.ts';

/**
 * The content of `swarm.yaml` while it is being validated. Invalid fields are `undefined`, so that the other fields can
 * still be checked.
 */
export interface DraftSpec extends Pick<ClusterSpec, 'roles' | 'buckets' | 'github'> {
  readonly cluster: string | undefined;
  readonly network: NetworkSpec | undefined;
  readonly registries: readonly RegistrySpec[];
  readonly groups: readonly DraftGroup[] | undefined;
  readonly values: Readonly<Record<string, Json>>;
  readonly ingress: IngressSpec | undefined;
  readonly volumes: DiskSettings | undefined;
  readonly notify: NotifySpec | undefined;
}

export interface DraftGroup {
  readonly name: string;
  readonly path: SpecPath;
  readonly flavor: FlavorName | undefined;
  readonly allocation: Allocation | undefined;
  readonly workloads: boolean | undefined;
  /** The declared volume or the default; `undefined` if the declared volume was refused. */
  readonly volume: VolumeSpec | undefined;
  readonly engine: EngineSettings | undefined;
  readonly ami: AmiChoice | undefined;
  /** The complete group; `undefined` if any of its fields was refused. */
  readonly whole: GroupSpec | undefined;
}

export const CLUSTER_SHAPE = {
  ...CLUSTER_FIELDS,
  registries: REGISTRIES,
  ingress: INGRESS,
  volumes: VOLUMES,
  notify: NOTIFY,
  roles: ROLES,
  buckets: BUCKETS,
  github: GITHUB,
};
export const GROUP_SHAPE = { ...GROUP_FIELDS, backup: BACKUP };
export const REQUIRED_SPEC_FIELDS = {
  cluster: ['cluster', 'network', 'groups'],
  network: ['cidr'],
  group: ['flavor', 'allocation'],
  ami: ['docker'],
} as const;

export const DEFAULT_LOGS = 'docker';
export const DEFAULT_NETWORK = { zones: 3, subnetMask: 24 };
const DEFAULT_INSTANCE_TYPE = 't4g.small';
/** The default AMI includes Docker, because installing Docker at boot would slow down every repair. */
const DEFAULT_AMI = 'ecs-optimized';
/**
 * The default volume is as large as the ECS-optimized AMI's root volume. A group that declares only a number of
 * machines uses it as the root volume, which can't be smaller than the AMI's.
 */
export const DEFAULT_VOLUME: VolumeSpec = { sizeGiB: 30, type: 'gp3' };
export const DEFAULT_GROUP = {
  instanceType: DEFAULT_INSTANCE_TYPE,
  ami: DEFAULT_AMI,
  volume: {},
  labels: {},
  engine: {},
  sysctls: {},
  initCommands: [],
  workloads: true,
  update: {},
  flavors: [],
  parameters: {},
};

export function readDraft(value: unknown, problems: SpecProblems): DraftSpec {
  if (!isObject(value)) {
    const found = value === null ? 'the document is empty, so it is not a cluster' : 'is not a cluster';
    problems.add([], value ?? undefined, found, 'a mapping with `cluster`, `network` and `groups`');
    return {
      cluster: undefined,
      network: undefined,
      registries: [],
      groups: undefined,
      values: {},
      ingress: undefined,
      volumes: undefined,
      notify: undefined,
    };
  }
  const fields = readFields(CLUSTER_SHAPE, REQUIRED_SPEC_FIELDS.cluster, value, [], problems);
  const { logs = DEFAULT_LOGS } = fields;
  return {
    cluster: fields.cluster,
    network: fields.network && readNetwork(fields.network, problems),
    registries: readRegistries(fields.registries ?? [], problems),
    groups:
      fields.groups && Object.entries(fields.groups).map(([name, group]) => readGroup(name, group, logs, problems)),
    values: readValues(fields.values ?? {}, ['values'], problems),
    ingress: fields.ingress && readIngressSpec(fields.ingress, problems),
    volumes: fields.volumes && readDiskSettings(fields.volumes, problems),
    notify: fields.notify && readNotify(fields.notify, problems),
    github: fields.github && readGitHub(fields.github, problems),
    ...readAccess(fields, problems),
  };
}

function readNetwork(value: Record<string, unknown>, problems: SpecProblems): NetworkSpec | undefined {
  const withDefaults = { ...DEFAULT_NETWORK, ...value };
  const fields = readFields(NETWORK_FIELDS, REQUIRED_SPEC_FIELDS.network, withDefaults, ['network'], problems);
  const { cidr, zones, subnetMask } = fields;
  if (cidr === undefined || zones === undefined || subnetMask === undefined) return undefined;
  const overlay = readOverlay(fields.overlay ?? {}, cidr, problems);
  return overlay && { cidr, zones, subnetMask, overlay };
}

function readOverlay(value: Record<string, unknown>, vpc: string, problems: SpecProblems): OverlaySpec | undefined {
  const withDefaults = { ...defaultOverlay(vpc), ...value };
  const { cidr, subnetMask } = readFields(OVERLAY_FIELDS, [], withDefaults, ['network', 'overlay'], problems);
  return cidr === undefined || subnetMask === undefined ? undefined : { cidr, subnetMask };
}

/**
 * Reads one entry of `groups` in `swarm.yaml`.
 * @param logs the top-level setting `logs`, which applies unless the group declares its own
 */
function readGroup(name: string, value: unknown, logs: LogsName, problems: SpecProblems): DraftGroup {
  const path = ['groups', name];
  const refused = {
    flavor: undefined,
    allocation: undefined,
    workloads: undefined,
    volume: undefined,
    engine: undefined,
    ami: undefined,
  };
  const invalidGroup = { name, path, ...refused, whole: undefined };
  if (isPrototypeKey(name)) {
    problems.add(path, undefined, 'is a name that JavaScript reserves', 'another name');
    return invalidGroup;
  }
  if (!NAME.test(name)) problems.add(path, name, 'is not a valid group name', NAME_ALLOWED);
  if (!isObject(value)) {
    problems.add(path, value, 'is not a group', 'a mapping with at least `flavor` and `allocation`');
    return invalidGroup;
  }
  const before = problems.all.length;
  const withDefaults = { ...DEFAULT_GROUP, logs, ...value };
  const fields = readFields(GROUP_SHAPE, REQUIRED_SPEC_FIELDS.group, withDefaults, path, problems);
  const { flavor, instanceType, fallbackTypes = [], workloads } = fields;
  if (instanceType) checkFallbackTypes({ instanceType, fallbackTypes }, [...path, 'fallbackTypes'], problems);
  const allocation = fields.allocation && readAllocation(fields.allocation, [...path, 'allocation'], problems);
  const groupLogs = fields.logs ?? logs;
  const { volume, labels, engine, sysctls } = readMachineSettings({ ...fields, logs: groupLogs }, path, problems);
  const initCommands = fields.initCommands?.flatMap((command, index) => {
    return readValue(INIT_COMMAND, command, [...path, 'initCommands', index], problems) ?? [];
  });
  const software = readSoftware(fields, path, problems);
  // If the instance type is invalid, its architecture is unknown, so the AMI is read for the default type. The invalid
  // type has been reported already.
  const ami = readAmi(fields.ami, instanceType ?? DEFAULT_INSTANCE_TYPE, [...path, 'ami'], problems);
  const update = fields.update && readUpdate(fields.update, { allocation, ami, flavor }, [...path, 'update'], problems);
  const backup = fields.backup && readBackup(fields.backup, allocation, [...path, 'backup'], problems);

  const draft = { name, path, flavor, allocation, workloads, volume, engine, ami };
  const isValid = problems.all.length === before;
  const machine = ami && volume && labels && engine && sysctls && { ami, volume, labels, engine, sysctls };
  if (!(isValid && flavor && software && allocation && instanceType && machine && initCommands && update)) {
    return { ...draft, whole: undefined };
  }
  const whole = {
    flavor,
    ...software,
    allocation,
    instanceType,
    ...machine,
    initCommands,
    logs: groupLogs,
    workloads: workloads ?? true,
    update,
    // `backup` and `fallbackTypes` are stored only if declared, so that the stored JSON of clusters without them stays
    // the same.
    ...(backup !== undefined && { backup }),
    ...(fallbackTypes.length > 0 && { fallbackTypes }),
  };
  return { ...draft, whole };
}

/** The top-level fields of a group that passed their schemas. The contents of their sections are not yet checked. */
type GroupSections = ReturnType<typeof readFields<typeof GROUP_SHAPE>>;

/** Reads the sections that configure a group's machines and their Docker engines. */
function readMachineSettings(
  fields: GroupSections & { readonly logs: LogsName },
  path: SpecPath,
  problems: SpecProblems,
) {
  const volume = fields.volume && readVolume(fields.volume, [...path, 'volume'], problems);
  const labels = fields.labels && readTexts(fields.labels, LABEL, [...path, 'labels'], problems);
  const engine = fields.engine && readEngine(fields.engine, [...path, 'engine'], problems);
  if (engine !== undefined) checkLogDriver(fields.logs, engine, path, problems);
  const sysctls = fields.sysctls && readTexts(fields.sysctls, SYSCTL, [...path, 'sysctls'], problems);
  return { volume, labels, engine, sysctls };
}

/**
 * Reads a group's own software (flavors) and the parameters for its templates. `withSoftware` computes `softwareHash`
 * later.
 */
function readSoftware(fields: GroupSections, path: SpecPath, problems: SpecProblems) {
  const flavors = fields.flavors?.flatMap((flavor, index) => {
    return readValue(CUSTOM_FLAVOR, flavor, [...path, 'flavors', index], problems) ?? [];
  });
  const parameters = readValues(fields.parameters ?? {}, [...path, 'parameters'], problems);
  return flavors && { flavors, parameters, softwareHash: '' };
}

function readAmi(
  value: string | Record<string, unknown> | undefined,
  instanceType: string,
  path: SpecPath,
  problems: SpecProblems,
): AmiChoice | undefined {
  if (value === undefined) return undefined;
  // An empty `ami` section means the default AMI.
  if (isObject(value) && Object.keys(value).length === 0) return namedAmi(DEFAULT_AMI, architectureOf(instanceType));
  if (value === 'amazon-linux-2023' || value === 'ecs-optimized' || value === 'debian-12') {
    return namedAmi(value, architectureOf(instanceType));
  }
  if (typeof value === 'string') return undefined;
  const { parameter, id, docker } = readFields(AMI_FIELDS, REQUIRED_SPEC_FIELDS.ami, value, path, problems);
  const presentKeys = ['parameter', 'id'].filter((key) => Object.hasOwn(value, key));
  if (presentKeys.length !== 1) {
    const found = presentKeys.length === 0 ? 'has neither `parameter` nor `id`' : 'has both `parameter` and `id`';
    problems.add(path, undefined, found, 'either `parameter: /path` or `id: ami-…`');
    return undefined;
  }
  if (docker === undefined) return undefined;
  if (parameter !== undefined) return { source: { kind: 'parameter', name: parameter }, docker };
  return id === undefined ? undefined : { source: { kind: 'id', imageId: id }, docker };
}

function readVolume(value: Record<string, unknown>, path: SpecPath, problems: SpecProblems): VolumeSpec | undefined {
  const { sizeGiB, type } = readFields(VOLUME_FIELDS, [], { ...DEFAULT_VOLUME, ...value }, path, problems);
  return sizeGiB === undefined || type === undefined ? undefined : { sizeGiB, type };
}

const LABEL = { key: LABEL_KEY, value: LABEL_VALUE };
const SYSCTL = { key: SYSCTL_KEY, value: SYSCTL_VALUE };

function readTexts(
  value: Record<string, unknown>,
  schemas: typeof LABEL | typeof SYSCTL,
  path: SpecPath,
  problems: SpecProblems,
): Record<string, string> {
  const texts: [string, string][] = [];
  for (const [key, entry] of Object.entries(value)) {
    if (isPrototypeKey(key)) {
      problems.add([...path, key], undefined, 'is a name that JavaScript reserves', 'another name');
      continue;
    }
    const name = readValue(schemas.key, key, [...path, key], problems);
    const text = readValue(schemas.value, entry, [...path, key], problems);
    if (name !== undefined && text !== undefined) texts.push([name, text]);
  }
  return Object.fromEntries(texts);
}

function readValues(
  value: Record<string, unknown>,
  path: SpecPath,
  problems: SpecProblems,
): Readonly<Record<string, Json>> {
  const entries = Object.entries(value).flatMap(([name, entry]): [string, Json][] => {
    const validName = readValue(PARAMETER_NAME, name, [...path, name], problems);
    return validName === undefined ? [] : [[name, JSON_VALUE.parse(entry)]];
  });
  return Object.fromEntries(entries);
}
