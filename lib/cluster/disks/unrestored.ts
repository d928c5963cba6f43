import type { DiskBackup } from './backups.ts';

/**
 * Matches the volume names that are safe to show in a command. Anybody with `ec2:CreateTags` can set the name on a
 * snapshot, and people paste the command into a shell.
 */
const VOLUME_NAME = /^[a-zA-Z0-9][\w.-]*$/;

/**
 * The volumes that have a complete backup in this Region, but no disk. After the loss of another Region, these are the
 * volumes with a copy.
 */
export function findUnrestoredVolumes(backups: readonly DiskBackup[], withDisks: Iterable<string>): readonly string[] {
  const existing = new Set(withDisks);
  const names = backups.filter(({ state }) => state === 'completed').map(({ volume }) => volume);
  return [...new Set(names)].filter((name) => !existing.has(name) && VOLUME_NAME.test(name)).sort();
}

/**
 * The most volumes that the warning names. A cluster may have 100 disks, and CloudFormation limits a message's length.
 */
const MAX_NAMED = 10;

export function describeUnrestored(volumes: readonly string[]): { readonly what: string; readonly remedy: string } {
  const named = volumes.slice(0, MAX_NAMED);
  const others = volumes.length - named.length;
  const list = named.join(', ') + (others > 0 ? `, and ${others} more that \`everswarm volumes\` lists` : '');
  const commands = named.map((name) => `\`everswarm volumes restore ${name}\``).join(', ');
  return {
    what: `these volumes have a backup in this Region, but no disk: ${list}`,
    remedy: `Restore them before you deploy: ${commands}.`,
  };
}
