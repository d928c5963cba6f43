import * as z from 'zod';
import { count, type Stored, time } from '../stored.ts';

/** What worked with the previous AMI. Only that must work with the new AMI. */
export type TrialBaseline = Stored<typeof BASELINE>;
const BASELINE = z.object({
  /**
   * The services that worked with the previous AMI. Each is stored as a hash of its ID and settings
   * (`TaskPlaces.version`), so that a service no longer matches after a release.
   */
  services: z.array(z.string()),
  /** The working services that had opened a TCP port, each as a hash of its ID and settings. @default none */
  listening: z.array(z.string()).optional(),
  /**
   * The working services whose sites answered HTTP requests, each as a hash of its ID and settings. Only for a cluster
   * without a load balancer. @default none
   */
  withSites: z.array(z.string()).optional(),
  /** The pages of the working services that answered (`WorkingPages`). @default none */
  workingPages: z.record(z.string(), z.number()).optional(),
  /** The IP addresses of the managers that failed the load balancer's checks already. @default none */
  unhealthyManagers: z.array(z.string()).optional(),
  /** The working services that failed the load balancer's checks on every manager, as hashes. @default none */
  refusingChecks: z.array(z.string()).optional(),
  /** The overlay networks that were already broken with the previous AMI, and so don't count against the new AMI. */
  cutNetworks: z.array(z.string()),
  hadWrongNames: z.boolean(),
});

/** The result of one check of the machine on which a new AMI is being tested. */
export type TrialFinding = Stored<typeof FINDING>;
const FINDING = z.object({
  /** The result of the check. `unclear` means that something fails, but may have another cause than the AMI. */
  kind: z.enum(['works', 'starting', 'unclear', 'fails']),
  /** What the check has found, as a clause. */
  why: z.string(),
  /** True if neither a person nor a registry can have caused the failure, so that the AMI is surely to blame. */
  isConclusive: z.boolean().optional(),
});

/** The new machine on which a new AMI is being tested. */
export type TrialCandidate = Stored<typeof CANDIDATE>;
const CANDIDATE = z.object({
  instanceId: z.string(),
  /** When the machine was first healthy. */
  since: time,
  /** The result of the last check of the new AMI, and since when all results have been of that kind. */
  finding: FINDING.extend({
    since: time,
    /** Set while a worker's gap between two rounds interrupts the result `works`: when that result began. */
    worksSince: time.optional(),
  }).optional(),
  /** How often the checks of the new AMI have turned to failing, after a check that did not fail. */
  setbacks: count,
  /** The old machine that is drained for a moment, so that the new machine gets tasks. */
  donor: z.object({ instanceId: z.string(), until: time }).optional(),
  /** How often the new machine was given tasks again, because its first tasks failed. @default 0 */
  retries: count.optional(),
});

/** The stored progress of the test (trial) of a group's new AMI. */
export type TrialRecord = Stored<typeof TRIAL>;
export const TRIAL = z.object({
  imageId: z.string(),
  /**
   * When the controller chose the new AMI for the group. Together with the hash of the group's configuration (`hash`),
   * this identifies the AMI update that the test belongs to.
   */
  pinnedAt: time,
  hash: z.string(),
  /** When the controller noted what worked before the new AMI or, once the test has ended, when it ended. */
  at: time,
  /** What worked before the new AMI, or `undefined` once the test has ended. */
  baseline: BASELINE.optional(),
  candidate: CANDIDATE.optional(),
  /**
   * The IDs of the machines with the new AMI that work, but on which Swarm has placed no task. They prove too little
   * about the AMI, so the next machine with it is tested too.
   */
  idle: z.array(z.string()).optional(),
  /** Set if the AMI has failed. */
  failure: FINDING.omit({ kind: true }).optional(),
});
