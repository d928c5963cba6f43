import type { ListedService } from '../../../lib/cluster/seen/service-list.ts';
import type { WatchedService } from '../../../lib/cluster/services/records.ts';
import { deploysAgainAndAgain, flaps, listFails, staysDown } from '../stories/messages.ts';
import type { PlantedBug } from './planted-bug.ts';

/** Bugs in the messages about services. */
export const messageBugs: readonly PlantedBug[] = [
  {
    name: 'failures-are-ignored',
    breaks: 'a service whose tasks crash counts as working whenever they run',
    caughtBy: ['no-missed-message'],
    scenario: flaps,
    plant: changedList((one) => ({ ...one, failures: [] })),
  },
  {
    name: 'label-is-ignored',
    breaks: 'people hear of a service that has opted out',
    caughtBy: ['no-false-message'],
    scenario: flaps,
    plant: changedList((one) => ({ ...one, isWatched: true })),
  },
  {
    name: 'silence-is-recovery',
    breaks: 'a service counts as back while no manager lists it',
    caughtBy: ['no-false-message'],
    scenario: listFails,
    plant: () => ({
      watch: (real) => ({
        ...real,
        async list(via, signal) {
          const list = await real.list(via, signal);
          return list.seen ? list : { seen: true, value: { services: [], total: 0, hasAllSuspects: true } };
        },
      }),
    }),
  },
  {
    name: 'forgets-its-message',
    breaks: 'the controller sends the same news again',
    caughtBy: ['no-doubled-message'],
    scenario: flaps,
    plant: changedRecord((one) => ({ ...one, toldAt: undefined })),
  },
  {
    name: 'forgets-its-hand-over',
    breaks: 'the controller says again and again that a service is still down',
    caughtBy: ['no-doubled-message'],
    scenario: staysDown,
    plant: changedRecord((one) => ({ ...one, isLeftToController: true })),
  },
  {
    name: 'excuses-forever',
    breaks: 'each deployment gives a service that is down a new excuse',
    caughtBy: ['no-missed-message'],
    scenario: deploysAgainAndAgain,
    plant: changedRecord((one, now) => ({ ...one, since: now, checks: 1 })),
  },
];

function changedList(change: (service: ListedService) => ListedService): PlantedBug['plant'] {
  return () => ({
    watch: (real) => ({
      ...real,
      async list(via, signal) {
        const list = await real.list(via, signal);
        return list.seen ? { ...list, value: { ...list.value, services: list.value.services.map(change) } } : list;
      },
    }),
  });
}

function changedRecord(change: (service: WatchedService, now: number) => WatchedService): PlantedBug['plant'] {
  return () => ({
    watch: (real) => ({
      ...real,
      store: {
        ...real.store,
        putWatch(record, events) {
          const services = record.services.map((one) => change(one, real.clock.now()));
          return real.store.putWatch({ ...record, services }, events);
        },
      },
    }),
  });
}
