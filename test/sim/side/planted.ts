import type { PlantedBug } from '../planted/planted-bug.ts';
import { withSideFaults } from './ordeal.ts';

/** Bugs in and around work that no repair needs. */
export const sideBugs: readonly PlantedBug[] = [
  {
    name: 'repairs-need-the-log',
    breaks: 'a pass fails if it cannot write to the event log',
    caughtBy: ['repairs-need-no-side-work'],
    scenario: withSideFaults('event-log-fails'),
    plant: () => ({ store: (real) => ({ ...real, load: () => real.log([]).then(() => real.load()) }) }),
  },
  {
    name: 'side-work-has-a-bug',
    breaks: 'the check of the services throws, and the controller carries on',
    caughtBy: ['failures-have-a-cause'],
    scenario: withSideFaults('event-bus-fails'),
    plant: () => ({ watch: (real) => ({ ...real, list: async () => Object({ seen: true }) }) }),
  },
  {
    name: 'writes-what-it-cannot-read',
    breaks: 'the record of a service that is down has a value that its reader refuses',
    caughtBy: ['failures-have-a-cause'],
    scenario: withSideFaults('service-stays-down'),
    plant: () => ({
      store: (real) => ({
        ...real,
        putWatch: (record, events) =>
          real.putWatch({ ...record, services: record.services.map((one) => ({ ...one, checks: -1 })) }, events),
      }),
    }),
  },
];
