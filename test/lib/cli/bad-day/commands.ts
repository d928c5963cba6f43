/** A command line for the stack `shop`, which has two releases, a disk and stored secrets. */
export interface CommandCase {
  readonly line: string;
  /** Without any trouble. @default 0 */
  readonly exit?: number;
  /** Commands that give it something to do. @default none */
  readonly after?: readonly string[];
  /** The controller's probe has a time limit of its own, so the command may end otherwise. @default it waits */
  readonly isProbing?: true;
}

export const WITHOUT_CLUSTER = ['init', 'docs', 'config', 'completion', 'cluster cost'];

const SCALED = ['cluster scale workers=3 --no-wait'];
const STORED = ['secrets import shop .env', 'secrets set shop KEY'];
const REFRESHED = ['machine refresh workers --no-wait'];

export const CASES: readonly CommandCase[] = [
  { line: 'deploy shop', after: STORED },
  { line: 'deploy shop --from shop', after: STORED },
  { line: 'rollback shop' },
  { line: 'rollback shop --restore shop_data' },
  { line: 'restart shop_web' },
  { line: 'scale shop_web=2' },
  { line: 'remove shop' },
  ...['ps', 'services', 'logs shop_web', 'jobs', 'releases shop', 'docker node ls', 'top'].map((line) => ({ line })),
  // The model has no terminals, so these end after StartSession.
  { line: 'exec shop_web true', exit: 125 },
  { line: 'run shop_web true', exit: 125 },
  { line: 'forward shop_web :80', exit: 1 },
  // The fixture's machines report no disks.
  { line: 'status', exit: 3 },
  { line: 'doctor', exit: 1 },
  { line: 'volumes' },
  { line: 'volumes backup shop_data' },
  { line: 'volumes restore shop_data', after: ['volumes backup shop_data'] },
  { line: 'volumes move shop_data 10.42.1.10 --no-wait' },
  { line: 'volumes keep shop_data' },
  { line: 'volumes delete shop_data --timeout 1m', after: ['remove shop'], exit: 3, isProbing: true },
  { line: 'secrets import shop .env' },
  { line: 'secrets set shop OTHER', after: STORED },
  { line: 'secrets edit shop', after: STORED },
  { line: 'secrets list shop', after: STORED },
  { line: 'secrets export shop .env', after: STORED },
  { line: 'secrets remove shop KEY', after: STORED },
  { line: 'secrets rollback shop', after: STORED },
  { line: 'cluster plan -f swarm.yaml' },
  { line: 'cluster apply --no-wait' },
  { line: 'cluster scale workers=3 --no-wait' },
  { line: 'cluster rollback 1 --no-wait', after: SCALED },
  { line: 'cluster rollout status' },
  { line: 'cluster rollout pause workers', after: REFRESHED },
  { line: 'cluster rollout resume workers', after: [...REFRESHED, 'cluster rollout pause workers'] },
  { line: 'cluster rollout undo workers --no-wait', after: REFRESHED },
  ...['history', 'events', 'pause', 'reconcile', 'metadata'].map((word) => ({ line: `cluster ${word}` })),
  { line: 'cluster resume', after: ['cluster pause'] },
  { line: 'cluster notify test', exit: 1 },
  { line: 'cluster leftovers --cluster demo' },
  { line: 'machine describe 10.42.0.10' },
  { line: 'machine shell 10.42.0.10' },
  { line: 'machine prune 10.42.0.10' },
  { line: 'machine drain 10.42.1.10' },
  { line: 'machine replace 10.42.1.10' },
  { line: 'machine refresh workers --no-wait' },
  { line: 'rescue backups' },
  { line: 'rescue restore', exit: 1 },
  { line: 'rescue recover', exit: 1 },
  { line: 'rescue restore-table' },
];
