/**
 * The advice of `everswarm doctor` for a machine that is short of disk space: what fills Docker's disk, and which
 * command frees the space without losing data.
 */
import { bytesInWords } from '../../../base/text/bytes.ts';
import { printableLine } from '../../../base/text/printable.ts';
import { shellWord } from '../../../base/text/shell-words.ts';
import type { DiskUser, MachineDiskUse } from '../../../cluster/resources/findings.ts';

export interface DiskAdvice {
  /**
   * What fills the disk, as a clause that is appended to the warning about the full disk: `; the space goes to …`.
   * Empty if that is unknown.
   */
  readonly users: string;
  readonly remedy: string;
}

type UserOfKind<Kind> = Extract<DiskUser, { kind: Kind }>;

const NAMED_USERS = 3;
/**
 * The share of a machine's disk that a task, a log, a volume or the images must take for `doctor` to name them.
 * Anything smaller is not worth a person's time.
 */
const MIN_SHARE = 0.05;
const LARGER_DISK = 'declare a larger disk (`everswarm docs disk-full`)';

/** Quotes a text for a shell, because the machine chooses these texts and people paste the commands. */
const quoteForShell = (text: string): string => shellWord(printableLine(text));

function describeDiskUser(user: DiskUser): string {
  switch (user.kind) {
    case 'removable':
      return 'ended tasks and images that nothing needs';
    case 'images':
      return 'the images that the services need';
    case 'task':
      return `the files of a running task of ${user.service}${user.largest ? `, mostly ${user.largest.path}` : ''}`;
    case 'log':
      return `the log of a running task of ${user.service}`;
    case 'ended':
      return `the files of an ended task of ${user.service}`;
    case 'volume':
      return `the local volume ${user.volume}${user.service === null ? '' : ` of ${user.service}`}`;
  }
}

function adviseOnRunningTask({ service, slot, largest }: UserOfKind<'task'>): string {
  const exec = `everswarm exec${/^\d{1,6}$/.test(slot) ? ` --task ${slot}` : ''} ${quoteForShell(service)}`;
  if (largest === null) return `Find the files with \`${exec} du -x /\`, and delete what may be lost.`;
  const path = quoteForShell(largest.path);
  if (largest.isTemporary && (largest.isFile || !largest.isBesideCode)) {
    const removal = largest.isFile ? `rm ${path}` : `find ${path} -xdev -type f -delete`;
    return `These files look temporary. If ${service} no longer needs them, run \`${exec} ${removal}\`.`;
  }
  if (largest.isBesideCode) {
    const removal = largest.isFile ? `\`${exec} rm ${path}\`` : `\`${exec} rm FILE\``;
    return (
      'These files may be data, but the image has code in their folder, which a disk there would hide. ' +
      `Give them a disk at another path (\`everswarm docs mounts\`), or delete what may be lost with ${removal}.`
    );
  }
  const folder = largest.isFile ? largest.path.replace(/(?<=.)\/[^/]*$/, '') : largest.path;
  const keep = `everswarm volumes keep ${quoteForShell(`${service}:${folder}`)}`;
  return `These files may be data. Run \`${keep}\` to give them a disk, or delete them with \`${exec} rm -r ${path}\`.`;
}

function adviseOnEndedTask({ service, why, id }: UserOfKind<'ended'>, machine: string): string {
  const prune = `\`everswarm machine prune ${machine}\``;
  switch (why) {
    case 'newest':
      return (
        `A machine keeps the newest ended task of each service. Run \`everswarm restart ${quoteForShell(service)}\`, ` +
        `so that another task is the newest, and then ${prune}.`
      );
    case 'last':
      return (
        `A machine keeps the newest ended task of each service, but ${service} no longer runs there. ` +
        `If you don't need its log, run \`everswarm machine shell ${machine} sudo docker rm ${id}\`.`
      );
    case 'data':
      return (
        `That container may hold the only copy of data, so no cleanup removes it. ` +
        `Run \`everswarm machine shell ${machine}\`, ` +
        `save the files with \`sudo docker cp ${id}:PATH .\`, and then run \`sudo docker rm ${id}\`.`
      );
    case 'recent':
      return `That task has only just ended. Run ${prune} in half a minute.`;
    case 'unsent-logs':
      return `The machine keeps ended tasks until it can send their logs to CloudWatch again. Then run ${prune}.`;
  }
}

function adviseOnDiskUser(user: DiskUser, machine: string): string {
  switch (user.kind) {
    case 'removable':
      return `Run \`everswarm machine prune ${machine}\`, which keeps all data, and the previous image of each service.`;
    case 'images':
      return `Use smaller images, or ${LARGER_DISK}.`;
    case 'task':
      return adviseOnRunningTask(user);
    case 'log':
      return `Set \`max-size\` in \`logging.options\` of ${user.service}, deploy, and see \`everswarm docs disk-full\`.`;
    case 'ended':
      return adviseOnEndedTask(user, machine);
    case 'volume':
      return `No cleanup removes a volume. Delete files in the volume, or ${LARGER_DISK}.`;
  }
}

/**
 * Says what fills a machine's disk, and how to free the space.
 * @param machine the machine's fixed IP address (logical ID), or else its instance ID
 * @param use the machine's report, or `undefined` if it has given none
 */
export function adviseOnDisk(machine: string, use: MachineDiskUse | undefined): DiskAdvice {
  if (use === undefined || (use.users.length === 0 && use.used > use.free)) {
    return { users: '', remedy: `Run \`everswarm machine prune ${machine}\`, or see \`everswarm docs disk-full\`.` };
  }
  const large = use.users.filter(({ bytes }) => bytes >= MIN_SHARE * (use.used + use.free)).slice(0, NAMED_USERS);
  // Chooses the item on the disk that the advice is about: the largest one. The images that services need are chosen
  // only if nothing else is large, because no command can free their space.
  const [itemToFree = large[0]] = large.filter(({ kind }) => kind !== 'images');
  if (itemToFree === undefined) {
    return { users: '', remedy: `No service takes much of the disk. Delete other files there, or ${LARGER_DISK}.` };
  }
  const named = large.map((user) => `${describeDiskUser(user)} (${bytesInWords(user.bytes)})`);
  return {
    users: printableLine(`; the space goes to ${named.join(', and to ')}`),
    remedy: printableLine(adviseOnDiskUser(itemToFree, machine)),
  };
}
