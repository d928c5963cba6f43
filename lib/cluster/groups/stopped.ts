import type { InstanceSeen } from '../seen/observation.ts';

/** EC2's code for a stop by a command on the machine, such as `poweroff`. A stop through EC2's API has no `ended`. */
const POWERED_OFF = 'Client.InstanceInitiatedShutdown';

/** True if a person has stopped this machine of the cluster, for example for the night. */
export function isStoppedOnRequest({ group, state, ended }: InstanceSeen): boolean {
  const isRequested = ended === undefined || ended.startsWith(POWERED_OFF);
  return group !== undefined && (state === 'stopping' || state === 'stopped') && isRequested;
}
