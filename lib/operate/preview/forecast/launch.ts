import type { LaunchAction } from '../../../controller/plan/action.ts';
import { configHash } from '../../../spec/groups/config-hash.ts';
import { settingsHash } from '../../../spec/groups/settings-hash.ts';
import type { ClusterModel } from './model.ts';
import { newInstance, newLaunch } from './parts.ts';

/**
 * Launches machines in the simulated cluster. Like EC2 with a client token, it launches nothing more if the same
 * request is repeated.
 * @param recorded false if the controller crashes before it can record the result
 */
export function launchInModel(model: ClusterModel, action: LaunchAction, recorded: boolean): void {
  const { cluster } = model;
  const { slot, group, generation, order, failures } = action;
  const version = model.history.get(action.version);
  const [spec, image] = [version?.spec.groups[group], version?.images[group]];
  if (spec === undefined) throw new Error(`version ${action.version} has no group ${group}`);
  const token = `${slot}#${generation}`;
  const earlierIds = model.launched.get(token);
  const hash = image && configHash(spec, image, group);
  const count = order.kind === 'subnet' ? order.count : 1;
  const ids = earlierIds ?? Array.from({ length: count }, (_, index) => formatInstanceId(model.serial + index + 1));
  model.launched.set(token, ids);
  const begun = newLaunch({ slot, group, instanceIds: ids, at: cluster.now, configHash: hash, placement: order });
  const unrecorded = recorded ? {} : { state: 'intended' as const, instanceIds: [], launchedAt: undefined };
  cluster.records.launches.set(slot, { ...begun, generation, failures, ...unrecorded });
  if (earlierIds !== undefined) return;
  model.serial += count;
  const networkInterface =
    order.kind === 'interface' ? cluster.interfaces.find(({ id }) => id === order.interfaceId) : undefined;
  const logicalId = order.kind === 'interface' ? order.logicalId : undefined;
  for (const id of ids) {
    model.machines.set(id, { engine: 'booting', nodeId: undefined, settings: settingsHash(spec) });
    const zone = order.kind === 'subnet' ? order.zone : (networkInterface?.zone ?? '');
    const instanceFields = { id, group, logicalId, configHash: hash, zone, launchedAt: cluster.now };
    cluster.instances.push({ ...newInstance(instanceFields), generation });
  }
  if (networkInterface === undefined) return;
  if (networkInterface.status !== 'available')
    throw new Error(`${networkInterface.id} is in use by ${networkInterface.attachedTo}`);
  const taken = { ...networkInterface, status: 'in-use', attachedTo: ids[0] };
  cluster.interfaces = cluster.interfaces.map((one) => (one === networkInterface ? taken : one));
}

function formatInstanceId(serial: number): string {
  return `i-${serial.toString(16).padStart(17, '0')}`;
}
