import * as z from 'zod';
import type { Milliseconds } from '../../base/time.ts';
import { SWARM_TASK_STATE } from './task-status.ts';

type Fields<Values> = { readonly [Name in keyof Values]?: Values[Name] | null };

/**
 * Makes the schema for an object of Docker's API. Each field may be missing or `null`, as Go writes an empty one.
 * Parsing returns the given object itself, with its unknown fields and key order, because hashes and later writes
 * depend on both.
 */
function fields<Values>(shape: { [Name in keyof Values]: z.ZodType<Values[Name]> }): z.ZodType<Fields<Values>> {
  const optional = Object.entries<z.ZodType>(shape).map(([name, field]) => [name, field.nullish()]);
  const known = z.object(Object.fromEntries(optional));
  return z.custom<Fields<Values>>().superRefine((value, context) => {
    for (const { path, message } of known.safeParse(value).error?.issues ?? []) {
      context.addIssue({ code: 'custom', path, message });
    }
  });
}

// These schemas accept any text and any number, because newer versions of Docker have more enum values, and Go's
// integers exceed 2^53.
const TEXT = z.string();
const NUMBER = z.number();
const FLAG = z.boolean();
const list = <Item>(item: z.ZodType<Item>): z.ZodType<readonly Item[]> => z.array(item);
const TEXTS = list(TEXT);

export type Labels = Readonly<Record<string, string>>;
const LABELS: z.ZodType<Labels> = z.record(TEXT, TEXT);
const DRIVER = fields({ Name: TEXT, Options: LABELS });

export const MOUNT = fields({
  Type: TEXT,
  Source: TEXT,
  Target: TEXT,
  ReadOnly: FLAG,
  VolumeOptions: fields({ NoCopy: FLAG, Labels: LABELS, Subpath: TEXT, DriverConfig: DRIVER }),
  TmpfsOptions: fields({ Mode: NUMBER, SizeBytes: NUMBER }),
});
export type Mount = z.output<typeof MOUNT>;

/** A service's healthcheck. Its durations are in nanoseconds, like all durations in a spec. */
export const HEALTHCHECK = fields({
  Test: TEXTS,
  Interval: NUMBER,
  Retries: NUMBER,
  StartPeriod: NUMBER,
  StartInterval: NUMBER,
});
export type Healthcheck = z.output<typeof HEALTHCHECK>;

const FILE = fields({ Name: TEXT });
/** How a container gets a secret or a config. */
export type ObjectReference = Fields<{ File: z.output<typeof FILE> }>;

const CONTAINER_SPEC = fields({
  Image: TEXT,
  Labels: LABELS,
  Command: TEXTS,
  Args: TEXTS,
  Env: TEXTS,
  Hostname: TEXT,
  Dir: TEXT,
  User: TEXT,
  Hosts: TEXTS,
  Groups: TEXTS,
  TTY: FLAG,
  StopGracePeriod: NUMBER,
  Mounts: list(MOUNT),
  Secrets: list(fields({ File: FILE, SecretID: TEXT, SecretName: TEXT })),
  Configs: list(fields({ File: FILE, ConfigID: TEXT, ConfigName: TEXT })),
  Healthcheck: HEALTHCHECK,
  DNSConfig: fields({ Options: TEXTS }),
  Privileges: fields({
    NoNewPrivileges: FLAG,
    Seccomp: fields({ Mode: TEXT }),
    AppArmor: fields({ Mode: TEXT }),
    SELinuxContext: fields({ Disable: FLAG }),
  }),
});
export type ContainerSpec = z.output<typeof CONTAINER_SPEC>;

const PORT = fields({ Name: TEXT, Protocol: TEXT, TargetPort: NUMBER, PublishedPort: NUMBER, PublishMode: TEXT });
export type EndpointPort = z.output<typeof PORT>;

const RESTART_POLICY = fields({ Condition: TEXT, Delay: NUMBER, MaxAttempts: NUMBER });
export type RestartPolicy = z.output<typeof RESTART_POLICY>;

const RESOURCES = fields({ NanoCPUs: NUMBER, MemoryBytes: NUMBER });
const UPDATE_CONFIG = fields({
  Parallelism: NUMBER,
  Delay: NUMBER,
  FailureAction: TEXT,
  MaxFailureRatio: NUMBER,
  Monitor: NUMBER,
  Order: TEXT,
});

/**
 * The spec of a service, as far as this program reads or writes it. Add a field here before you use it.
 * Source: https://docs.docker.com/reference/api/engine/version/v1.47/#tag/Service
 */
export const SERVICE_SPEC = fields({
  Name: TEXT,
  Labels: LABELS,
  TaskTemplate: fields({
    ContainerSpec: CONTAINER_SPEC,
    Resources: fields({ Limits: RESOURCES, Reservations: RESOURCES }),
    RestartPolicy: RESTART_POLICY,
    Placement: fields({
      Constraints: TEXTS,
      Preferences: list(fields({})),
      MaxReplicas: NUMBER,
      Platforms: list(fields({ Architecture: TEXT, OS: TEXT })),
    }),
    Networks: list(fields({ Target: TEXT, Aliases: TEXTS })),
    ForceUpdate: NUMBER,
  }),
  Mode: fields({
    Replicated: fields({ Replicas: NUMBER }),
    Global: fields({}),
    ReplicatedJob: fields({ MaxConcurrent: NUMBER, TotalCompletions: NUMBER }),
    GlobalJob: fields({}),
  }),
  UpdateConfig: UPDATE_CONFIG,
  RollbackConfig: UPDATE_CONFIG,
  EndpointSpec: fields({ Ports: list(PORT) }),
});
export type ServiceSpec = z.output<typeof SERVICE_SPEC>;

/** The spec of a network, secret or config. A network has only the name of its driver. */
export const OBJECT_SPEC = fields({
  Name: TEXT,
  Labels: LABELS,
  Driver: z.union([TEXT, DRIVER]),
  IPAM: fields({ Config: list(fields({ Subnet: TEXT, IPRange: TEXT })) }),
});
export type ObjectSpec = z.output<typeof OBJECT_SPEC>;

const OPEN_PORT = z.object({
  Name: z.string().optional(),
  Protocol: z.string().optional(),
  TargetPort: z.number().default(0),
  PublishedPort: z.number().optional(),
  PublishMode: z.string().optional(),
});

export const SERVICE = z.object({
  ID: z.string(),
  CreatedAt: z.string(),
  UpdatedAt: z.string(),
  Spec: SERVICE_SPEC,
  Endpoint: z.object({ Ports: z.array(OPEN_PORT).nullish() }).nullish(),
  UpdateStatus: z
    .object({ State: z.string().optional(), StartedAt: z.string().nullish(), Message: z.string().nullish() })
    .nullish(),
});
export type Service = z.output<typeof SERVICE>;

export const TASK = z.object({
  id: z.string(),
  service: z.string(),
  slot: z.number().nullish(),
  /** The hostname of the task's machine, which is its instance id. */
  machine: z.string().nullish(),
  address: z.string().nullish(),
  image: z.string().nullish(),
  createdAt: z.string(),
  changedAt: z.string().nullish(),
  state: SWARM_TASK_STATE,
  /** The state that Swarm wants the task to have, e.g. `running` or `shutdown`. */
  desired: z.string().nullish(),
  error: z.string().nullish(),
  exitCode: z.number().nullish(),
  container: z.string().nullish(),
  isOutdated: z.boolean().optional(),
  /** Whether the task is on no machine that answers. @default false */
  isLost: z.boolean().optional(),
  /** Whether the task exited with 0 because its machine shut down. @default false */
  wasInterrupted: z.boolean().optional(),
  /** When the Swarm last elected a leader during the task's life. @default there was no election */
  electionAt: z.string().optional(),
});
export type Task = z.output<typeof TASK>;

export const containerOf = (spec: ServiceSpec | undefined): ContainerSpec => spec?.TaskTemplate?.ContainerSpec ?? {};
/**
 * How long a task may take to stop before Docker kills it. Docker stores nanoseconds, and its default is 10 seconds.
 */
export const gracePeriodOf = (spec: ServiceSpec): Milliseconds => (containerOf(spec).StopGracePeriod ?? 10e9) / 1e6;
export const imageOf = (spec: ServiceSpec | undefined) => containerOf(spec).Image ?? '';
export const mountsOf = (spec: ServiceSpec | undefined) => containerOf(spec).Mounts ?? [];
export const portsOf = (spec: ServiceSpec | undefined) => spec?.EndpointSpec?.Ports ?? [];
export const networksOf = (spec: ServiceSpec | undefined) => spec?.TaskTemplate?.Networks ?? [];
export const constraintsOf = (spec: ServiceSpec | undefined) => spec?.TaskTemplate?.Placement?.Constraints ?? [];
export const fileOf = (reference: ObjectReference) => reference.File?.Name ?? '';
export const nameOf = ({ Spec }: Pick<Service, 'Spec'>) => Spec.Name ?? '';

export function variableOf(spec: ServiceSpec, name: string): string | undefined {
  const { Env } = containerOf(spec);
  return Env?.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1);
}

/** The ports that a service publishes with `mode: host`, and so occupies on each machine that runs one of its tasks. */
export function hostPortsOf(spec: ServiceSpec): readonly number[] {
  return portsOf(spec).flatMap(({ PublishMode, PublishedPort }) => (PublishMode === 'host' && PublishedPort) || []);
}

/** The paths to all fields of an object, including nested ones. No path leads into a list. */
export type PathIn<T> = T extends readonly unknown[] | string | number | boolean | null | undefined
  ? never
  : { [Name in keyof T]-?: readonly [Name] | readonly [Name, ...PathIn<T[Name]>] }[keyof T];

type ValueAt<T, Path> = Path extends readonly [infer Name extends keyof NonNullable<T>, ...infer Rest]
  ? ValueAt<NonNullable<T>[Name], Rest>
  : T;

/** A copy of a spec, or of a part of one, with a value at a path. `undefined` removes the field. */
export function withValue<T extends object, const Path extends PathIn<T>>(
  object: T,
  path: Path,
  value: NoInfer<ValueAt<T, Path>> | undefined,
): T;
export function withValue(object: object, path: readonly string[], value: unknown): object {
  const write = (outer: object, [key = '', ...rest]: readonly string[]): object => {
    const { [key]: inner, ...others }: Record<string, unknown> = { ...outer };
    if (rest.length === 0) return value === undefined ? others : { ...outer, [key]: value };
    return !inner && value === undefined ? outer : { ...outer, [key]: write(inner ?? {}, rest) };
  };
  return write(object, path);
}

export const CONTAINER = ['TaskTemplate', 'ContainerSpec'] as const;
export const HOSTNAME = [...CONTAINER, 'Hostname'] as const;
export const MOUNTS = [...CONTAINER, 'Mounts'] as const;
export const FILE_LISTS = ['Configs', 'Secrets'] as const;
export const PORTS = ['EndpointSpec', 'Ports'] as const;
export const CONSTRAINTS = ['TaskTemplate', 'Placement', 'Constraints'] as const;

/** Removes the stack's prefix from the name of a service, network, secret or config. */
export function shortName(name: string, stack: string): string {
  return name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
}

/**
 * The label of a temporary service that runs one command (`templates/everswarm/terminal/once.py`). If the command is a
 * step of a deployment, such as a migration, the label's value is the stack's name.
 */
export const ONE_COMMAND_LABEL = 'everswarm.once';
