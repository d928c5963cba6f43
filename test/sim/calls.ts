import type { Region } from '../../lab/region/region.ts';
import { TAG } from '../../lib/base/names.ts';

/** Does the call change anything in AWS or on a machine? */
export function isChange(name: string, input: object): boolean {
  if (name === 'SendCommand') {
    if (/-registration-[0-9a-f]{12}$/.test(String(Reflect.get(input, 'DocumentName')))) {
      return ['stop', 'force', 'finish'].includes(
        String(Reflect.get(Object(Reflect.get(input, 'Parameters')), 'step')),
      );
    }
    const isProbe =
      /-(probe|network|addresses|loads|services|start-trial|replicas|usage|monitor|impact|ami-trial)-[0-9a-f]{12}$/.test(
        String(Reflect.get(input, 'DocumentName')),
      );
    return !isProbe || Object.hasOwn(Object(Reflect.get(input, 'Parameters')), 'write');
  }
  // A new backup gets its lock up to an hour later, also in a cluster at rest. `LockRules` judges that.
  if (name === 'LockSnapshot') return false;
  return !name.startsWith('Describe') && !name.startsWith('Get') && !name.startsWith('List');
}

/** Formats a call's input for the timeline. */
export function shortened(input: object): string {
  return JSON.stringify(input, (key, value: unknown) => (key === 'UserData' ? undefined : value));
}

/** The zone in which a launch needs capacity. `undefined` if its token has launched the machines already. */
export function zoneOfLaunch(region: Region, input: object): string | undefined {
  const { subnets, interfaces, launches } = region.internals.ec2;
  const token: unknown = Reflect.get(input, 'ClientToken');
  if (typeof token === 'string' && launches.has(token)) return undefined;
  const subnetId: unknown = Reflect.get(input, 'SubnetId');
  if (typeof subnetId === 'string') return subnets.get(subnetId)?.zone;
  const requestText = JSON.stringify(input);
  return interfaces.find(({ id, tags }) => tags.has(TAG.logicalId) && requestText.includes(id))?.zone;
}
