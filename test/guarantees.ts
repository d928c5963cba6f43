/** What checks a guarantee in CI. `docs/reliability.test.ts` fails if one of these is gone, or has left CI. */
export interface Checks {
  /** Rules that the simulation checks in the seeds of a campaign. */
  readonly rules?: readonly string[];
  /** Parts of the names of tests, as their source has them. */
  readonly tests?: readonly string[];
}

/** By the numbers in docs/dev/guarantees.md. */
export const GUARANTEES: Readonly<Record<number, Checks>> = {
  1: { rules: ['one-per-logical-id', 'own-attachment', 'no-more-than-declared'] },
  2: { rules: ['quorum-is-kept', 'others-work-first', 'outage-needs-consent', 'successor-can-launch'] },
  3: { tests: ['is launched even if all managers are missing', 'survives the loss of all managers at once'] },
  4: { rules: ['one-swarm'] },
  5: { rules: ['demoted-before-joined'] },
  6: { rules: ['strangers-are-untouched', 'only-its-own-calls'] },
  7: { rules: ['no-working-machine-is-ended'], tests: ['never terminates a machine because it did not answer'] },
  8: { rules: ['looked-at-twice'] },
  9: {
    rules: ['returns-with-another-type'],
    tests: ['waits longer after each failed launch', 'are limited to eight a slot in six hours'],
  },
  10: { tests: ['one error reports all problems with their positions'] },
  11: { rules: ['drained-before-removed'] },
  12: { tests: ['replaces a lost worker and removes its node'] },
  13: { rules: ['one-acts-at-a-time', 'no-wake-up-is-lost'] },
  14: { rules: ['acknowledged-is-kept'] },
  15: { rules: ['whole-again', 'reassurance-is-true'] },
  16: { rules: ['idle-changes-nothing'] },
  17: { rules: ['the-healthy-are-spared'], tests: ['touches no other machine, although a second worker lies'] },
  18: { rules: ['services-start-first'] },
  19: { rules: ['majority-is-kept'] },
  20: { rules: ['addresses-lead-to-services', 'requests-end-first', 'requests-keep-their-service'] },
  21: {
    rules: ['no-empty-volume', 'no-write-is-lost'],
    tests: ['keep every commit of PostgreSQL', 'finds its disk or its backup without the table'],
  },
  22: { rules: ['one-disk-for-a-volume', 'no-disk-beside-local-data', 'one-task-on-a-disk'] },
  23: { rules: ['no-forced-detach'], tests: ['deletes the expired snapshots of releases, and no others'] },
  24: {
    rules: ['local-data-is-spared', 'refresh-keeps-to-the-window'],
    tests: [
      'refreshes all groups only on Sunday',
      'nobody notices the refresh of',
      'no run meets the pause of its database',
    ],
  },
  25: { rules: ['no-missed-message', 'no-false-message', 'no-doubled-message', 'no-forgotten-server'] },
  26: { rules: ['due-time-runs-once', 'runs-do-not-overlap'], tests: ['is neither started nor ended by a deployment'] },
  27: { rules: ['replicas-stay-in-range', 'updates-are-left-alone', 'shrinks-after-five-minutes'] },
  28: {
    tests: [
      'only if the command names the disk',
      'keeps its present disk while it is healthy',
      'stays on its disk, which no second stack',
      'gives no way around a moved mount',
      'holds up no return',
      'keeps the disk mounted, with one replica',
    ],
  },
  29: { tests: ['gets no second writer', 'refuses another project, unless the command names the stack'] },
  30: { tests: ['is pulled by one machine, or else checked after the start'] },
  31: {
    tests: [
      'is not replaced or pruned',
      'until the printed command has kept it',
      'ends no task in which an earlier command has found data',
      'stops no command, and gets no disk',
      'goes with its service if it is a database',
      'comes back with the printed command',
      'comes back with the next deployment after',
      'is searched for files of any name, which stop the deployment',
      'stops a deployment anywhere if it is a database',
      'stops deploy, --prune, restart and scale, under any name',
      'loses only the copied files that have left the project',
      "is found in its image's volume before the task ends",
    ],
  },
  32: { tests: ['does not become the first contents of a disk'] },
  33: {
    tests: [
      'may take 30 minutes',
      'outlasts a first start that is slower than its health check allows',
      'lets a first start continue after a timeout',
    ],
  },
  34: { tests: ['the host name of a service with a disk', 'data under a host name'] },
  35: { tests: ['leaves the newer code stopped after a timeout', 'leaves neither restart nor scale a way'] },
  36: {
    tests: [
      'uses the store after the loss of either record',
      'stops if it cannot read the store',
      'uses the store, and writes both records again',
    ],
  },
  37: {
    rules: ['repairs-need-no-side-work', 'failures-have-a-cause'],
    tests: ['unless their repair needs what is broken'],
  },
  38: { tests: ['managers stay while their boot script is too long', 'if the key changes during the drain'] },
  39: {
    rules: ['half-dead-is-repaired-or-named', 'the-healthy-are-spared'],
    tests: [
      'is only named if it has local data',
      'is only named if it is overloaded',
      'ten bad releases and the outage of a registry restart nothing',
    ],
  },
  40: {
    rules: ['bad-ami-is-taken-back'],
    tests: ['that breaks the overlay networks gets one machine', 'the trial of a new AMI judges what visitors get'],
  },
  41: { tests: ['people hear of a failing disk within five minutes', 'the restore of a disk that has had a fault'] },
  42: { rules: ['silence-is-no-alarm', 'silence-is-told'], tests: ['silence alone raises no other alarm'] },
  43: { tests: ['a migration that outlasts its release', 'a release step that waits for room'] },
  44: { tests: ['a host that becomes private gives strangers to no wildcard', 'a release of a private host'] },
  45: { rules: ['only-declared-locks'], tests: ['has a daily backup and a copy that no administrator can delete'] },
  46: {
    rules: ['what-stops-comes-back', 'only-copy-stays'],
    tests: ['stands in front of every step', 'the refresh ends no manager'],
  },
  47: { tests: ['ends a connection whose other end has vanished', 'keeps the timers that the app or its sysctls'] },
  48: { tests: ['a variable that had a value', 'a plan that reads other files than the running release'] },
  49: { tests: ['is rolled back before Docker stops its unhealthy task'] },
  50: { tests: ['the migration of a release that was rolled back', 'gets new code only after the migration'] },
  51: { tests: ['leaves a working site on the new code after a migration', 'goes forward again if it breaks a URL'] },
};
