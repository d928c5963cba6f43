import { jobBugs } from '../jobs/planted.ts';
import { outageBugs } from '../outages/planted.ts';
import { replicaBugs } from '../replicas/planted.ts';
import { sideBugs } from '../side/planted.ts';
import { slowBugs } from '../slow/planted.ts';
import { startBugs } from '../starts/planted.ts';
import { visitorBugs } from '../visitors/planted.ts';
import { addressBugs } from './addresses.ts';
import { endingBugs } from './ending.ts';
import { ensembleBugs } from './ensemble.ts';
import { genesisBugs } from './genesis.ts';
import { launchingBugs } from './launching.ts';
import { leaseBugs } from './lease.ts';
import { lockBugs } from './locks.ts';
import { lyingBugs } from './lying.ts';
import { machineBugs } from './machines.ts';
import { membershipBugs } from './membership.ts';
import { messageBugs } from './messages.ts';
import { observingBugs } from './observing.ts';
import { ownershipBugs } from './ownership.ts';
import type { PlantedBug } from './planted-bug.ts';
import { removalBugs } from './removal.ts';
import { restoreBugs } from './restores.ts';
import { serviceBugs } from './services.ts';
import { sizeBugs } from './sizes.ts';
import { specBugs } from './spec.ts';
import { targetBugs } from './targets.ts';
import { volumeBugs } from './volumes.ts';
import { voterBugs } from './voters.ts';

/** All planted bugs. The simulation must find each of them within 1,000 seeds. */
export const PLANTED_BUGS: readonly PlantedBug[] = [
  ...addressBugs,
  ...endingBugs,
  ...ensembleBugs,
  ...launchingBugs,
  ...leaseBugs,
  ...observingBugs,
  ...ownershipBugs,
  ...membershipBugs,
  ...genesisBugs,
  ...machineBugs,
  ...specBugs,
  ...lyingBugs,
  ...serviceBugs,
  ...voterBugs,
  ...restoreBugs,
  ...sizeBugs,
  ...removalBugs,
  ...lockBugs,
  ...targetBugs,
  ...volumeBugs,
  ...messageBugs,
  ...replicaBugs,
  ...jobBugs,
  ...outageBugs,
  ...sideBugs,
  ...startBugs,
  ...slowBugs,
  ...visitorBugs,
];
