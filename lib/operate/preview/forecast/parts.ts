import { TAG } from '../../../base/names.ts';
import type { LaunchRecord, LaunchRequest } from '../../../cluster/records.ts';
import type { EbsVolumeSeen, InstanceSeen, InterfaceSeen } from '../../../cluster/seen/observation.ts';

interface Place {
  readonly logicalId: string;
  readonly zone: string;
}

type Launched = Pick<InstanceSeen, 'id' | 'group' | 'logicalId' | 'configHash' | 'zone' | 'launchedAt'>;

/** Builds a simulated instance as EC2 lists it right after the launch, in the state `pending`. */
export function newInstance(fields: Launched): InstanceSeen {
  return { ...fields, state: 'pending', generation: 1, subnetId: undefined, privateIp: fields.logicalId };
}

export function freeInterface({ logicalId, zone }: Place, subnetId: string): InterfaceSeen {
  const [id, status] = [`eni-${logicalId}`, 'available'];
  return { id, logicalId, privateIp: logicalId, subnetId, zone, status, attachedTo: undefined };
}

export function freeStateVolume({ logicalId, zone }: Place, id = `vol-${logicalId}`, createdAt = 0): EbsVolumeSeen {
  const free = { state: 'available', attachedTo: undefined, attachment: undefined, mark: undefined } as const;
  return { id, createdAt, logicalId, zone, ...free };
}

type Begun = Pick<LaunchRecord, 'slot' | 'group' | 'instanceIds'> & {
  readonly at: number;
  readonly configHash: string | undefined;
  readonly placement: LaunchRequest['placement'];
};

/** Builds the controller's record of a simulated launch. Its EC2 request has only the fields that the planner reads. */
export function newLaunch({ at, configHash, placement, ...fields }: Begun): LaunchRecord {
  const count = Math.max(1, fields.instanceIds.length);
  const tags: LaunchRequest['tags'] = configHash === undefined ? {} : { [TAG.configHash]: configHash };
  const unread = { clientToken: '', imageId: '', instanceType: '', userData: '', rootVolume: undefined };
  const request = { ...unread, launchTemplate: { id: '', version: '' }, count, placement, tags };
  const first = {
    generation: 1,
    state: 'launched',
    confirmedAt: undefined,
    failures: 0,
    lastError: undefined,
  } as const;
  return { ...fields, ...first, count, request, intendedAt: at, launchedAt: at, earlier: [] };
}
