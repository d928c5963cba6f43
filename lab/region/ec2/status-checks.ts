import type { Params } from '../wire/query.ts';
import type { XmlElement } from '../wire/xml.ts';
import { type Ec2Actions, LISTING, timestamp } from './action.ts';
import { checkOutages } from './capacity.ts';
import { stateOf } from './instance-rendering.ts';
import { instanceListing } from './instances.ts';
import { select } from './listing.ts';
import type { Instance } from './model.ts';
import { type Ec2World, visible } from './world.ts';
import { zoneId } from './zones.ts';

/** EC2 lists only running instances unless the request asks for all. */
function describeInstanceStatus(params: Params, world: Ec2World): XmlElement {
  checkOutages(world, params.texts('InstanceId'));
  const all = params.flag('IncludeAllInstances') ?? false;
  const { items, nextToken } = select(params, {
    ...instanceListing(world),
    shown: (instance) => visible(world, instance) && instance.state !== 'terminated',
  });
  const shown = items.filter(({ state }) => all || state === 'running');
  return { instanceStatusSet: shown.map((instance) => render(world, instance)), nextToken };
}

function render(world: Ec2World, instance: Instance): XmlElement {
  const host = reported(world, instance.hostFailedAt);
  return {
    instanceId: instance.id,
    availabilityZone: instance.zone,
    availabilityZoneId: zoneId(world, instance.zone),
    instanceState: stateOf(instance),
    systemStatus: summary(instance, host),
    // A failed host fails both checks.
    instanceStatus: summary(instance, host ?? reported(world, checkMachine(world, instance))),
    attachedEbsStatus: summary(instance, reported(world, instance.ebsImpairedAt)),
    eventsSet: instance.scheduled.map(({ id, code, notBefore }) => ({
      instanceEventId: id,
      code,
      description: 'The instance is running on degraded hardware',
      notBefore: timestamp(notBefore),
    })),
  };
}

/** @returns since when the machine has not answered */
function checkMachine(world: Ec2World, instance: Instance): number | undefined {
  const isSilent = instance.machine === 'on' && !world.fleet.isReachable(instance.id);
  instance.unreachableSince = isSilent ? (instance.unreachableSince ?? world.context.clock.now()) : undefined;
  return instance.unreachableSince;
}

/** The checks run only from time to time. */
function reported(world: Ec2World, since: number | undefined): number | undefined {
  if (since === undefined) return undefined;
  return world.context.clock.now() - since >= world.settings.statusCheckMilliseconds ? since : undefined;
}

function summary({ state }: Instance, failedSince: number | undefined): XmlElement {
  if (state !== 'running') return { status: 'not-applicable', details: [] };
  if (failedSince === undefined) return { status: 'ok', details: [{ name: 'reachability', status: 'passed' }] };
  const details = [{ name: 'reachability', status: 'failed', impairedSince: timestamp(failedSince) }];
  return { status: 'impaired', details };
}

export const statusCheckActions: Ec2Actions = {
  DescribeInstanceStatus: { takes: ['InstanceId', 'IncludeAllInstances', ...LISTING], run: describeInstanceStatus },
};
