import { checkJobs } from '../jobs/check-jobs.ts';
import { adjustAdditions } from './adjust-additions.ts';
import type { Adjustment } from './adjust-specs.ts';
import { keepValues, recordReading } from './adjust-variables.ts';
import { checkVersions } from './check-versions.ts';
import { DATA_GUARDS } from './data/guards.ts';
import { keepPublishedPorts } from './keep-ports.ts';
import { runOnce } from './order/run-once.ts';
import { checkScaling, keepNumber } from './replicas/keep-number.ts';
import { adjustVolumes } from './volumes/adjust-volumes.ts';
import { adjustFolders } from './volumes/mounted-folders.ts';
import { keepUnnamed } from './volumes/unnamed/keep-unnamed.ts';

/** What Everswarm adds to the specs that Docker makes of the files, in this order. */
export const ADJUSTMENTS: readonly Adjustment[] = [
  keepUnnamed,
  keepNumber,
  keepPublishedPorts,
  adjustFolders,
  adjustVolumes,
  runOnce,
  checkScaling,
  recordReading,
  keepValues,
  ...DATA_GUARDS,
  adjustAdditions,
  checkVersions,
  checkJobs,
];
