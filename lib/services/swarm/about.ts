/**
 * The schema of a release's metadata, which is stored as a label of the release's Docker config. Earlier versions of
 * Everswarm neither write nor read the optional fields. The first schema, `NEED`, is one entry of a service's
 * `depends_on`.
 */
import * as z from 'zod';
import type { ServiceNeeds } from '../compose/order/needs.ts';

const NEED = z.object({
  service: z.string(),
  until: z.enum(['written', 'started', 'healthy', 'completed']),
  isRequired: z.boolean(),
  restarts: z.boolean(),
});

/** The `depends_on` order of a release's services (`StartOrder`), for later commands that have no Compose files. */
const ORDER = z.object({ needs: z.record(z.string(), z.array(NEED).readonly()), unchecked: z.array(z.string()) });
export type KeptOrder = z.output<typeof ORDER>;

export const serviceNeedsOf = (order: KeptOrder | undefined): ServiceNeeds =>
  new Map(Object.entries(order?.needs ?? {}));

/** A service that starts on empty disks. */
const FIRST_START = z.object({
  /** The service's full name. */
  service: z.string(),
  volumes: z.array(z.string()),
  /**
   * True if no other service or migration can have used these new disks. If the disks have been used, but this service
   * no longer exists, then this service must have been removed during its first start, and its data may be incomplete.
   */
  isAlone: z.boolean(),
  /** True if the service's first task could begin at any moment when a later release took this entry over. */
  wasWaiting: z.boolean().optional(),
  /** When the release that started the service began. @default the start of the release that stores this entry */
  since: z.number().optional(),
});
export type FirstStart = z.output<typeof FIRST_START>;

/** A run of a migration or a release step. Times are by the clock of the managers. */
const RUN = z.object({
  /** The service's full name. */
  service: z.string(),
  /** A hash of the image and the command of the migration or release step. */
  code: z.string(),
  /** A hash of the variables, secrets and configs of the migration or release step. */
  settings: z.string(),
  /** The IDs of the stack's disks, by volume. The ID is empty for a disk that did not exist yet. */
  disks: z.record(z.string(), z.string()),
  /** The ID of the release that started this migration or release step. */
  release: z.string().optional(),
  /**
   * The value of `ForceUpdate` that the release gives the migration's Docker service. If a later command finds a lower
   * value in the service, the migration was never started. The field is dropped once the migration is known to have
   * succeeded.
   */
  awaits: z.number().optional(),
  /**
   * The earliest time at which the migration or release step can have started, or 0 if that is unknown.
   * @default the start of the release that stores this entry
   */
  after: z.number().optional(),
  /**
   * The latest time by which this run had succeeded.
   * @default the start of this release
   */
  before: z.number().optional(),
});
export type StepRun = z.output<typeof RUN>;

const COMPOSE_OPTIONS = z.object({
  files: z.tuple([z.string()], z.string()).readonly(),
  envFiles: z.array(z.string()).readonly(),
  profiles: z.array(z.string()).readonly(),
});

/** Where a `${VARIABLE}` got its value. The value itself is not stored. */
const VARIABLE_SOURCE = z.object({
  /** A hash of the defaults in the references to the variable. @default no reference has a default */
  references: z.string().optional(),
  /** Set if the value came from the shell, and says whether it is a secret. */
  shell: z.enum(['plain', 'secret']).optional(),
  /** A hash of the value, if it is part of a service's URL. */
  inUrl: z.string().optional(),
});
export type VariableSource = z.output<typeof VARIABLE_SOURCE>;

const VARIABLE_SOURCES = z.object({
  /** The variables that had a value other than their default, by name. */
  values: z.record(z.string(), VARIABLE_SOURCE),
  /** The names of the secrets in each `env_file`, by the file's path in the project. */
  secretLines: z.record(z.string(), z.array(z.string())),
});
export type VariableSources = z.output<typeof VARIABLE_SOURCES>;

/** What a release says about itself when it begins. */
export const RELEASE_METADATA = z.object({
  number: z.number().int(),
  /** A random ID of the release. The number is not unique, because numbers begin again when a stack is removed. */
  id: z.string(),
  by: z.string(),
  /** The commit whose build the release runs, with `+` if files had changed since that commit. */
  commit: z.string().optional(),
  /** The first line of that commit's message. */
  subject: z.string().optional(),
  /** For a deployment: a hash of its commit and of its Compose files as they were written. */
  sourceHash: z.string().optional(),
  /** True for `deploy --from` of the stack itself, which changes secrets, and leaves migrations alone. */
  appliesSecrets: z.boolean().optional(),
  /** A summary of the release's changes for people. It contains no values of variables. */
  changes: z.array(z.string()),
  /** The command of a deployment or a rollback. `undo` is the second release of a failed `deploy`. */
  command: z
    .enum(['deploy', 'deploy --rollback', 'undo', 'rollback', 'rollback --earlier'])
    .optional()
    .catch(undefined),
  /** For `rollback --to`: the number that the person gave. */
  to: z.number().optional(),
  /**
   * True if the version that ran before this release had worked, so that a rollback may return to its stored service
   * specs.
   */
  hasSpecs: z.boolean(),
  /**
   * The number of the release that was in force before this one, unless that release had updated only some of its
   * services.
   */
  replaces: z.number().optional(),
  /**
   * The number of an earlier release that ended without knowing whether its version works. The command of this release
   * has found that it works.
   */
  settles: z.number().optional(),
  /**
   * The number of an earlier release that ended without knowing whether its version works. The command of this release
   * has found that it fails.
   */
  blames: z.number().optional(),
  /**
   * If the user has repeated an interrupted `deploy`: the number of the release that its first run made.
   * After a failure, the command returns to what ran before that release.
   */
  continues: z.number().optional(),
  /** For a deployment or a rollback: the order in which its services start. */
  order: ORDER.optional(),
  /** For a deployment: the pages that must still work afterwards (`WorkingPages`). */
  workingPages: z.record(z.string(), z.number()).optional(),
  /** For a deployment: a hash of the release's ID and the text of its Compose files. */
  files: z.string().optional(),
  /** For a deployment: its `-f`, `--env-file` and `--compose-profile`, with paths that are relative to the project. */
  composeOptions: COMPOSE_OPTIONS.optional().catch(undefined),
  /** For a deployment: the short IDs of the last commits before its commit. */
  ancestors: z.array(z.string()).readonly().optional(),
  /** For a deployment that has variables: where they came from. */
  variables: VARIABLE_SOURCES.optional().catch(undefined),
  /** For a deployment: a hash of each of the plan's notes, so that the next deployment doesn't repeat them. */
  notes: z.array(z.string()).optional(),
  /**
   * The services that this release starts on new, empty disks. The list also carries over such services from earlier
   * releases, as long as no command has seen them finish their first start.
   */
  firstStarts: z.array(FIRST_START).optional(),
  /** The runs of migrations and release steps that this release starts, and those of the versions before it. */
  runs: z.array(RUN).optional(),
  /**
   * True if the release deploys no new version of the app: it changes no service's spec, or is a `restart` or a
   * `scale`.
   */
  isSame: z.boolean(),
  /** True for a `restart` or a `scale`. No rollback returns to it, and it says nothing about the last deployment. */
  isByHand: z.boolean().optional(),
  /** For a `restart` or a `scale`: the replicas that its services had before, by their full names. */
  formerReplicas: z.record(z.string(), z.number()).optional(),
  /**
   * For a rollback: the number of the release whose Docker config stores the service specs to which the rollback
   * returns.
   */
  from: z.number().optional(),
  /** For `rollback --restore`: the ids of the disks that it takes out of use, by volume. */
  replacedDisks: z.record(z.string(), z.string()).optional(),
  /** For `rollback --restore`: the IDs of the snapshots that it restores, by volume. */
  backups: z.record(z.string(), z.string()).optional(),
  /** For a deployment: the databases whose new image may convert their data (`DataConversion`). */
  conversions: z
    .array(z.object({ service: z.string(), volume: z.string() }))
    .readonly()
    .optional(),
  /** The full names of the services that this release starts, and whose completion other services wait for. */
  migrations: z.array(z.string()),
  /**
   * Set if the release's snapshots are routine ones: the services with a new image, without the stack's prefix. The
   * snapshots can't say so themselves, because the IAM policies accept no other tag or description.
   */
  routineSnapshotsFor: z.array(z.string()).optional(),
  /**
   * For a deployment: what it has uploaded for each service that might be a secret, such as a file from outside the
   * project. Each entry is a hash of the item's name. Earlier versions of Everswarm don't record this field.
   */
  sent: z.record(z.string(), z.array(z.string())).optional(),
});
export type ReleaseMetadata = z.output<typeof RELEASE_METADATA>;

/** Selects the fields of a release that go into the event log, for `status` and the dashboard. */
export function selectReleaseEventFields({ number, commit, isByHand }: ReleaseMetadata) {
  return { number, ...(commit && { commit }), ...(isByHand && { isByHand }) };
}
