/**
 * The sentences that ask for nothing. Their writers take these words from here. Any other sentence is printed in full,
 * so a new one can't be hidden by mistake.
 */

/** How the lines of a plan begin that say how Everswarm always works. The short plan of a terminal leaves them out. */
export const ROUTINE = {
  built: 'built from',
  waits: 'waits until',
  startsFirst: 'an update starts the new task first',
  rollsBack: 'a failed update rolls back',
  longStart: 'a start may take 30 minutes before its health check counts',
  keepsName: 'keeps the host name',
  checksEarly: 'its health check runs every',
} as const;

/** The short plan has this in the first line of a service. */
export const RUNS_ONCE = 'runs once';

export function isRoutine(line: string): boolean {
  return Object.values(ROUTINE).some((words) => line.startsWith(words));
}

/** A part of each note that only informs, e.g. how the cluster differs from this computer. */
export const REMARKS = {
  leftOut: 'left out, so',
  inImage: 'because the image is built from these sources',
  readOnly: "containers can't change the files from",
  onlyAdds: 'but not change those from Git',
  getsDisk: 'if the service is new and can have a disk, it gets one',
  cache: 'which suits a cache',
  scratch: 'logs and caches get no disk',
  loopback: 'Other services still reach it by name',
  stored: 'secrets come from',
  notBuilt: 'a dry run builds nothing',
  stays: 'so it stays as it is',
  watched: 'for some more seconds, and rolls back if a task fails',
} as const;

export function isRemark(note: string): boolean {
  return Object.values(REMARKS).some((words) => note.includes(words));
}
