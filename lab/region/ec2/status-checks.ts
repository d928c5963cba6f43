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
  const { hostFailedAt } = instance;
  const silentSince = instance.machine === 'on' ? world.fleet.silentSince(instance.id) : undefined;
  return {
    instanceId: instance.id,
    availabilityZone: instance.zone,
    availabilityZoneId: zoneId(world, instance.zone),
    instanceState: stateOf(instance),
    systemStatus: summary(world, instance, hostFailedAt),
    // A failed host fails both checks.
    instanceStatus: summary(world, instance, hostFailedAt ?? silentSince),
    attachedEbsStatus: summary(world, instance, instance.ebsImpairedAt),
    eventsSet: instance.scheduled.map(({ id, code, notBefore }) => ({
      instanceEventId: id,
      code,
      description: 'The instance is running on degraded hardware',
      notBefore: timestamp(notBefore),
    })),
  };
}

function summary({ settings, context }: Ec2World, { state }: Instance, failedAt: number | undefined): XmlElement {
  if (state !== 'running') return { status: 'not-applicable', details: [] };
  const { statusCheckMilliseconds: reportDelay, impairedSinceMilliseconds: dateDelay } = settings;
  if (failedAt === undefined || context.clock.now() < failedAt + reportDelay) {
    return { status: 'ok', details: [{ name: 'reachability', status: 'passed' }] };
  }
  const impairedSince = dateDelay === 'omitted' ? undefined : timestamp(failedAt + Math.min(dateDelay, reportDelay));
  return { status: 'impaired', details: [{ name: 'reachability', status: 'failed', impairedSince }] };
}

export const statusCheckActions: Ec2Actions = {
  DescribeInstanceStatus: { takes: ['InstanceId', 'IncludeAllInstances', ...LISTING], run: describeInstanceStatus },
};
