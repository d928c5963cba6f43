import { ServiceError } from '../protocol/service-error.ts';
import type { Params } from '../wire/query.ts';
import type { XmlElement } from '../wire/xml.ts';
import { existing, timestamp } from './action.ts';
import type { Ec2World } from './world.ts';

const MAX_BYTES = 64 * 1024;
const BEFORE_NITRO = /^(t2|[cmr][34])\./;

/**
 * Only `Latest` shows the console of a running machine, and only Nitro supports it. Without it, EC2 returns what it has
 * stored after a change of the state, which the lab does only at a termination. Source: EC2 API Reference.
 */
export function getConsoleOutput(params: Params, world: Ec2World): XmlElement {
  const instanceId = params.text('InstanceId') ?? '';
  const instance = existing(world.instances.get(instanceId), 'InvalidInstanceID.NotFound', 'instance', instanceId);
  const isLatest = params.flag('Latest') === true;
  if (isLatest && BEFORE_NITRO.test(instance.type)) {
    throw new ServiceError('UnsupportedOperation', `The instance type ${instance.type} has no latest console output.`);
  }
  const isLive = isLatest && instance.machine !== 'none';
  const text = instance.postedConsole ?? (isLive ? world.fleet.readConsole(instanceId) : '');
  const output = Buffer.from(text.replaceAll('\n', '\r\n')).subarray(-MAX_BYTES).toString('base64');
  return { instanceId, timestamp: timestamp(world.context.clock.now()), output: output || undefined };
}
