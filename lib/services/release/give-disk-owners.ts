import type { PlannedStack } from '../model/planned.ts';
import type { DeployContext } from '../model/tools.ts';
import { noteOwners } from '../swarm/manager.ts';
import { onMachine, unlessRefused } from '../swarm/session.ts';
import { diskWishOf, outlineOf } from '../swarm/specs/mounts.ts';

/**
 * Tells the machines which users own their new disks. This must happen before the services are written, because the
 * services' labels make the controller create the disks.
 */
export async function noteDiskOwners({ operator, person }: DeployContext, planned: PlannedStack): Promise<void> {
  const disks = planned.plan.changes.flatMap(({ spec = {}, watch: { newDisks = [], owner } = {} }) =>
    newDisks.flatMap((volume) => (owner ? [{ volume, owner, home: diskWishOf(outlineOf(spec), volume)?.home }] : [])),
  );
  if (disks.length === 0) return;
  const { cluster, lookups } = planned.input;
  const facts = cluster.volumes ?? (await lookups.readVolumes());
  for (const [home, disksThere] of Map.groupBy(disks, (disk) => disk.home)) {
    const owners = Object.fromEntries(disksThere.map(({ volume, owner }) => [volume, owner]));
    const machine = facts.homes.find(({ logicalId }) => logicalId === home)?.instanceId;
    const noting = machine && onMachine(operator, machine, (session) => noteOwners(session, owners).then(() => true));
    if (noting && (await noting.catch(unlessRefused))) continue;
    const problem =
      `${home} did not answer, ` +
      `so the new disk of ${Object.keys(owners).join(' and ')} may belong to root instead of the service's user`;
    person.tell({ kind: 'warnings', warnings: [`${problem}. See \`everswarm docs mounts\``] });
  }
}
