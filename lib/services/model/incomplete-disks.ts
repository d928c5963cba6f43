import { formatSkipFlags } from './skip-flags.ts';

/**
 * Says what to do about disks whose first start may have been interrupted. The advice never deletes a disk, because the
 * service may have worked on the disk ever since, and because Everswarm 0.5.0 has also marked good disks.
 */
export function adviseOnIncompleteDisks(volumes: readonly string[]): string {
  const flags = formatSkipFlags(volumes);
  return (
    `Check the data. If nothing is missing, deploy once with \`${flags}\` and unchanged files, which keeps the ` +
    'data and ends this warning. ' +
    'To begin again instead, mount a volume with a new name, so that the present disk stays'
  );
}
