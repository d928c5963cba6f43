import type { RegionInternals } from '../../../lab/region/region.ts';
import type { ClusterSpec, DiskBackupSpec } from '../../../lib/spec/spec.ts';
import type { SentCall } from '../aws-layer.ts';
import { createDice } from '../dice.ts';
import type { Truth } from '../truth.ts';

const STREAM = 37;
const DAY = 86_400_000;
const KEPT_DAYS = 7;

export function withBackups(spec: ClusterSpec, settings: Omit<DiskBackupSpec, 'every' | 'keep'>): ClusterSpec {
  return { ...spec, volumes: { ...spec.volumes, backup: { every: '24h', keep: KEPT_DAYS, ...settings } } };
}

/** Draws `hourly`, `lock` and `copyTo` apart. The cluster itself is in us-east-1. */
export function drawBackups(spec: ClusterSpec, seed: number): ClusterSpec {
  const dice = createDice(seed, STREAM);
  return withBackups(spec, {
    ...(dice.chance(0.5) && { hourly: 24 }),
    ...(dice.chance(0.6) && { lock: dice.pick(['2d', '6d']) }),
    ...(dice.chance(0.6) && { copyTo: dice.pick(['us-west-2', 'us-west-2', 'us-east-1']) }),
  });
}

export function backupsOf({ volumes }: ClusterSpec): Partial<DiskBackupSpec> {
  return typeof volumes?.backup === 'object' ? volumes.backup : {};
}

interface Parts {
  readonly inside: RegionInternals;
  readonly truth: Truth;
  report(rule: string, what: string): void;
}

/** No user can take a lock back. So the controller locks only daily backups, and no longer than declared. */
export class LockRules {
  readonly #parts: Parts;
  /** By id: when the daily schedule has really taken it, regardless of tags. */
  readonly dailies = new Map<string, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** A call of the controller is about to take effect. */
  called({ invocation, name, input }: SentCall): void {
    if (name !== 'LockSnapshot') return;
    const { inside, truth, report } = this.#parts;
    const id = String(Reflect.get(input, 'SnapshotId'));
    const days = Number(Reflect.get(input, 'LockDuration'));
    const takenAt = this.dailies.get(id);
    const blame = (why: string) => report('only-declared-locks', `${invocation.name} locks ${id}, ${why}`);
    if (takenAt === undefined) blame('which is no daily backup');
    else if (days > Number.parseInt(backupsOf(truth.spec).lock ?? '0', 10)) blame(`for ${days} days`);
    else if (inside.ec2.context.clock.now() + days * DAY >= takenAt + KEPT_DAYS * DAY) blame('beyond its expiry');
  }
}
