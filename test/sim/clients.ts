import { EC2Client } from '@aws-sdk/client-ec2';
import { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { SSMClient } from '@aws-sdk/client-ssm';
import type { Region } from '../../lab/region/region.ts';
import { callDirectly, type Service } from './direct.ts';

/** Sends one call to the region. Throws the same errors as an SDK client. @param name e.g. `DescribeInstances` */
export type Carry = (service: Service, name: string, input: object, command: SdkCommand) => Promise<object>;

export interface SdkCommand {
  readonly input: object;
}

export interface Clients {
  readonly ec2: EC2Client;
  readonly ssm: SSMClient;
  readonly balancer: ElasticLoadBalancingV2Client;
}

const OPTIONS = { region: 'us-east-1', credentials: { accessKeyId: 'SIM', secretAccessKey: 'SIM' }, maxAttempts: 1 };

/**
 * All invocations share one pair of clients, because creating a client costs more than a pass. They never send anything
 * themselves.
 */
let shared: Clients | undefined;

/**
 * Real SDK clients, because the paginators check them with `instanceof`. Their `send` goes through `carry`. Each
 * invocation has its own pair.
 * @param carryAbroad to any other Region. Default: the account has nothing there
 */
export function clientsOver(carry: Carry, carryAbroad: Carry = async () => ({})) {
  shared ??= clientsWith(OPTIONS);
  return {
    ec2: over(shared.ec2, 'ec2', carry),
    ec2In: (region: string) => over(new EC2Client({ ...OPTIONS, region }), 'ec2', carryAbroad),
    ssm: over(shared.ssm, 'ssm', carry),
    balancer: over(shared.balancer, 'balancer', carry),
  };
}

function clientsWith(options: typeof OPTIONS): Clients {
  return {
    ec2: new EC2Client(options),
    ssm: new SSMClient(options),
    balancer: new ElasticLoadBalancingV2Client(options),
  };
}

function over<T extends object>(client: T, service: Service, carry: Carry): T {
  const send = (command: SdkCommand) => {
    const name = command.constructor.name.replace(/Command$/, '');
    return carry(service, name, command.input, command);
  };
  return Object.create(client, { send: { value: send } });
}

/** Calls the region's actions directly. */
export function directCarrier(region: Region): Carry {
  return (service, name, input) => callDirectly(region.internals, service, name, input);
}

/** Calls the region through unchanged SDK clients, their serialisers and the region's protocols. */
export function wireCarrier(region: Region): Carry {
  const options = { ...OPTIONS, requestHandler: region.requestHandler() };
  const clients = clientsWith(options);
  return async (service, _name, _input, command) => {
    const client = clients[service];
    return await Reflect.apply(Reflect.get(client, 'send'), client, [command]);
  };
}
