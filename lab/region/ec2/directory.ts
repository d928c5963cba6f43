import { gunzipSync } from 'node:zlib';
import type { MachineMetadata } from '../../machines/host.ts';
import type { ManagedInstance } from '../ssm/store.ts';
import type { Instance } from './model.ts';
import type { Ec2World } from './world.ts';

/** What other services need to know about instances that have a machine or will get one. */

function alive(instance: Instance | undefined): instance is Instance {
  return instance !== undefined && instance.state !== 'terminated';
}

/** Returns the instance with this private address. */
export function instanceAt(world: Ec2World, privateIp: string): string | undefined {
  const holder = world.interfaces.find((eni) => eni.privateIp === privateIp && eni.attachment !== undefined);
  return holder?.attachment?.instanceId;
}

export function managedInstance(world: Ec2World, instanceId: string): ManagedInstance | undefined {
  const instance = world.instances.get(instanceId);
  if (!alive(instance) || instance.state === 'shutting-down') return undefined;
  return { instanceId, privateIp: instance.privateIp, role: roleOf(world, instance), tags: instance.tags };
}

export function metadataOf(world: Ec2World, instanceId: string): MachineMetadata | undefined {
  const instance = world.instances.get(instanceId);
  if (!alive(instance)) return undefined;
  const { userData } = instance;
  return {
    instanceId,
    privateIp: instance.privateIp,
    macAddress: instance.mac,
    zone: instance.zone,
    region: world.context.region,
    imageId: instance.imageId,
    instanceType: instance.type,
    // Each check of a machine's permissions asks for its role, and must not pay for the decompression.
    get userData() {
      return userDataText({ userData });
    },
    tags: Object.fromEntries(instance.tags),
    role: roleOf(world, instance),
  };
}

/** Like cloud-init, this accepts compressed user data. */
export function userDataText({ userData }: Pick<Instance, 'userData'>): string {
  const bytes = Buffer.from(userData, 'base64');
  return (bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes).toString('utf8');
}

/**
 * The role whose credentials an instance gets. It gets none from a new profile with the name of its deleted one. Without
 * IAM, the region assumes that a profile's role has the profile's name.
 */
export function roleOf(world: Ec2World, { profile }: Instance): string | undefined {
  if (profile === undefined) return undefined;
  if (world.instanceProfiles === undefined) return profile.name;
  const found = world.instanceProfiles.find(profile.name);
  return found?.id === profile.id ? found?.role : undefined;
}
