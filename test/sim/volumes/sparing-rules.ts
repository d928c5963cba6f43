import { mountsOf } from '../../../lab/machines/simulated/swarm/mounts.ts';
import type { RegionInternals } from '../../../lab/region/region.ts';
import type { Store } from '../../../lib/aws/store/store.ts';
import { VOLUME_LABELS } from '../../../lib/base/names.ts';
import type { CommittedSpec } from '../../../lib/spec/spec.ts';
import { withPut } from '../../support/store-calls.ts';
import type { Truth } from '../truth.ts';
import type { Ledger } from './ledger.ts';

/** A task that has run for this long is in each list on which the controller may still act. */
const KNOWN_AFTER = 120_000;
const DEFAULT_WINDOW = 'Sun 03:00-06:00';
const WEEKDAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];

/** Reads `volumes.window` without the product's parser, so that a bug in that parser can't hide itself. */
function isInWindow(window: string, time: number): boolean {
  if (window === 'any') return true;
  const [day = '', from = '', to = '', timeZone = 'UTC'] = window.replace('-', ' ').split(' ');
  // Swedish dates have the form `2026-01-11 03:00:00`.
  const [date, clock = ''] = new Date(time).toLocaleString('sv', { timeZone }).split(' ');
  const daysSince = (new Date(`${date}T00:00Z`).getUTCDay() - WEEKDAYS.indexOf(day.toLowerCase()) + 7) % 7;
  const endsNextDay = to < from;
  if (daysSince === 0) return clock >= from && (endsNextDay || clock < to);
  return daysSince === 1 && endsNextDay && clock < to;
}

interface Parts {
  readonly inside: RegionInternals;
  readonly truth: Truth;
  readonly ledger: Ledger;
  report(rule: string, what: string): void;
}

/** Shrinking must spare local data, and a refresh must begin in the window: Safety 24. */
export class SparingRules {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Watches the table as the controller uses it. */
  watch(store: Store): Store {
    const watched = withPut(store, 'sizes', async (lease, size) => {
      const before = this.#parts.truth.size(size.group);
      await store.put(lease, 'sizes', size);
      const leaving = size.size < before ? (size.leaving ?? []) : [];
      for (const id of leaving) this.#checkLocalData(id, `shrinks ${size.group}`);
    });
    return {
      ...watched,
      commit: async (based, next) => {
        const before = await store.version(based);
        const made = await store.commit(based, next);
        for (const group of Object.keys(made.images))
          if (this.#isRefresh(group, before, made)) this.#refreshes(group, before?.spec.volumes?.window);
        return made;
      },
    };
  }

  /** The replacement of a withdrawn image is none, because lost machines need the new image at once. */
  #isRefresh(group: string, before: CommittedSpec | undefined, after: CommittedSpec): boolean {
    const { images, publicParameters } = this.#parts.inside.ec2;
    const [former = '', next = ''] = [before?.images[group]?.imageId, after.images[group]?.imageId];
    return former !== next && images.get(former) !== undefined && [...publicParameters.values()].includes(next);
  }

  #refreshes(group: string, window = DEFAULT_WINDOW): void {
    const { inside, report } = this.#parts;
    const now = new Date(inside.ec2.context.clock.now());
    if (isInWindow(window, now.getTime())) return;
    report('refresh-keeps-to-the-window', `the controller refreshes ${group} at ${now.toUTCString()}`);
  }

  #checkLocalData(instanceId: string, what: string): void {
    const { truth, ledger, report } = this.#parts;
    for (const mounted of mountsOf(truth.engine(instanceId))) {
      if (mounted.disk !== undefined || ledger.ageOf(mounted) < KNOWN_AFTER) continue;
      // A person has given the service a disk, or has removed it. Its task is about to stop.
      const service = [...(truth.state()?.services.values() ?? [])].find(({ name }) => name === mounted.service);
      if (service?.mounts?.some(({ hasDevice }) => !hasDevice) !== true) continue;
      if (service.labels[VOLUME_LABELS.disposable.key] === VOLUME_LABELS.disposable.value) continue;
      report('local-data-is-spared', `the controller ${what}, although ${instanceId} has the local ${mounted.volume}`);
    }
  }
}
