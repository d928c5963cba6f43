import type { Store } from '../../../../aws/store/store.ts';
import { TAG } from '../../../../base/names.ts';
import { ownEntry, slotOfLogicalId, sortedLogicalIdsOf } from '../../../../cluster/groups/groups.ts';
import { allowsOutage, isOnlyManager } from '../../../../cluster/groups/only-manager.ts';
import { filterUnreadable } from '../../../../cluster/unreadable.ts';
import { configHash } from '../../../../spec/groups/config-hash.ts';
import { architectureOf } from '../../../../spec/groups/instance-type.ts';
import { windowText } from '../../../../spec/settings/disks.ts';
import type { CommittedSpec } from '../../../../spec/spec.ts';

/**
 * For a cluster with a single manager, says whether that machine has the deployed configuration or must first be
 * replaced. `cdk deploy` prints this as an output of the stack, which stays until the next change.
 * @returns `undefined` if the cluster doesn't have exactly one manager
 */
export async function onlyManagerNote(
  { spec, images }: CommittedSpec,
  store: Pick<Store, 'load'>,
): Promise<string | undefined> {
  const managerEntry = Object.entries(spec.groups).find(([, group]) => isOnlyManager(group));
  if (managerEntry === undefined) return undefined;
  const [name, group] = managerEntry;
  const [logicalId = ''] = sortedLogicalIdsOf(group);
  const image = ownEntry(images, name);
  const { records } = await store.load();
  if (filterUnreadable(records, 'launches', 'rollouts').length > 0) {
    return (
      "One of the controller's records is unreadable. " +
      '`everswarm status` shows whether this deployment needs a new machine.'
    );
  }
  const { launches, rollouts } = records;
  const lastLaunch = launches.get(slotOfLogicalId(logicalId))?.request;
  const hash = image && configHash(group, image, name);
  if (lastLaunch === undefined || lastLaunch.tags[TAG.configHash] === hash)
    return 'The machine has the declared configuration.';
  const waits = `NOT IN EFFECT YET: this deployment needs a new machine at ${logicalId}, which is an outage.`;
  const status = '`everswarm status` shows whether it still waits.';
  const pause = rollouts.get(name)?.pause;
  if (pause !== undefined && pause.hash === hash) return `${waits} Its rollout is paused: see \`everswarm doctor\`.`;
  const command = `\`everswarm machine replace ${logicalId}\``;
  const isAutomatic =
    allowsOutage(group) && architectureOf(lastLaunch.instanceType) === architectureOf(group.instanceType);
  return isAutomatic
    ? `${waits} It follows in the window (${windowText(spec)}), or now with ${command}. ${status}`
    : `${waits} To accept that, run ${command}. ${status}`;
}
