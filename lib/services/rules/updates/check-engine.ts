import { isIP } from 'node:net';
import { STACK_LABEL } from '../../../base/names.ts';
import type { ObjectSpec } from '../../docker/service-spec.ts';
import { serviceModeOf } from '../../docker/spec-parts.ts';
import type { ServiceProblem } from '../../model/stack-plan.ts';
import type { SwarmFacts } from '../../swarm/answers.ts';
import type { ServiceCheck } from '../rule.ts';

/**
 * Refuses a new service whose name another service has, and a change of a service's mode, such as from `replicated` to
 * `global`. Docker's validation of a spec misses both, so the deployment would otherwise fail halfway.
 */
export const checkIdentity: ServiceCheck = ({ name, spec, current }, { stack, known }) => {
  const full = `${stack}_${name}`;
  if (current === undefined) {
    const other = known.services.find((one) => one.name.toLowerCase() === full.toLowerCase());
    // A service of the same name in the same stack is no conflict, because another person may have deployed this stack
    // a moment ago.
    if (other === undefined || (other.name === full && other.labels[STACK_LABEL] === stack)) return [];
    const found = `gets the name ${other.name}, which another service of the Swarm has`;
    return [
      { kind: 'cannotStart', problem: { path: [], found, remedy: 'another name, or remove that service first' } },
    ];
  }
  if (serviceModeOf(current) === serviceModeOf(spec)) return [];
  const found = `becomes ${serviceModeOf(spec)}, but Swarm can't change the mode of a ${serviceModeOf(current)} service`;
  const remedy = 'another name for the service, and deploy with `--prune`';
  return [{ kind: 'cannotStart', problem: { path: ['deploy', 'mode'], found, remedy } }];
};

/** Maps the engine's error messages to the Compose fields that they are about. The first match decides. */
const FIELDS: readonly (readonly [RegExp, ...string[]])[] = [
  [/update.config|update-|update (order|failure)|failure action/i, 'deploy', 'update_config'],
  [/restart/i, 'deploy', 'restart_policy'],
  [/(cpu|memory) value/, 'deploy', 'resources'],
  [/HealthConfig/, 'healthcheck'],
  [/mount point/, 'volumes'],
  [/secret ref/, 'secrets'],
  [/config ref/, 'configs'],
  [/EndpointSpec/, 'ports'],
  [/ingress network/, 'networks'],
  [/repository\/tag|image reference/, 'image'],
  [/constraint|key '|value '|operator/, 'deploy', 'placement'],
];

/** Turns the engine's reason for refusing a service into a problem at a field of the Compose file. */
export function parseEngineRefusal(message: string): ServiceProblem {
  const reason = message.replace(/^rpc error: .*? desc = /, '');
  if (reason.startsWith('expanding env')) {
    // Docker's message is not passed on, because it quotes the variable's whole value, which may hold a password. Only
    // the variable's name is taken from it.
    const name = /"([^"=]+)=/.exec(reason)?.[1] ?? 'a variable';
    const found = `has {{ in the value of ${name}, and Swarm can't read that as a template`;
    return { path: ['environment'], found, remedy: '{{"{{"}} in the place of {{' };
  }
  const [, ...path] = FIELDS.find(([pattern]) => pattern.test(reason)) ?? [];
  return { path: path.map(String), found: `is refused by Swarm: ${reason}`, remedy: 'a value that Swarm accepts' };
}

/** The network drivers whose networks exist on one machine only. */
const LOCAL_DRIVERS: ReadonlySet<string> = new Set(['bridge', 'host', 'null', 'macvlan', 'ipvlan']);
/** From this Docker release on, the engine refuses a subnet that is not written with its first address. */
const STRICT_RELEASE = 25;

type Engine = NonNullable<SwarmFacts['engine']>;

/**
 * Predicts what the engine would refuse in a new network, secret or config. The paths of the problems begin at the
 * object's entry in the Compose files.
 */
export function predictObjectRefusals(
  { kind, spec }: { readonly kind: string; readonly spec: ObjectSpec },
  stack: string,
  engine: Engine,
): readonly ServiceProblem[] {
  const driver = (typeof spec.Driver === 'string' ? spec.Driver : spec.Driver?.Name) ?? '';
  if (kind === 'network' && LOCAL_DRIVERS.has(driver)) {
    const found = "makes a network on one machine, which services can't use";
    return [{ path: ['driver'], value: driver, found, remedy: 'overlay, or no `driver`' }];
  }
  if (!['', 'overlay'].includes(driver) && !engine.drivers.some((one) => [driver, `${driver}:latest`].includes(one))) {
    const remedy = 'no `driver`, or install this plugin on the machines';
    return [{ path: ['driver'], value: driver, found: 'is not a driver of the managers', remedy }];
  }
  if (kind !== 'network') return [];
  const name = spec.Name ?? '';
  if (engine.networks.some((one) => one.name.toLowerCase() === name.toLowerCase() && one.stack !== stack)) {
    const found = `gets the name ${name}, which a network outside this stack has`;
    const remedy =
      'no `name`, or another one, so that this stack gets its own network. Join that network with `external: true` ' +
      'only if the two stacks must reach each other, and their services have different names';
    return [{ path: [], found, remedy }];
  }
  return (spec.IPAM?.Config ?? []).flatMap((config, index) => {
    const value = config.Subnet ?? '';
    if (isSubnet(value, Number.parseInt(engine.version, 10) >= STRICT_RELEASE)) return [];
    const remedy = 'its first address and the length of its prefix, such as 10.200.0.0/24';
    return [{ path: ['ipam', 'config', index, 'subnet'], value, found: 'is not a subnet', remedy }];
  });
}

function isSubnet(text: string, isStrict: boolean): boolean {
  const [, address = '', digits] = /^(.+)\/(\d{1,3})$/.exec(text) ?? [];
  const family = isIP(address);
  const length = Number(digits);
  if (family !== 4) return family === 6 && length <= 128;
  const number = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  return length <= 32 && (!isStrict || number % 2 ** (32 - length) === 0);
}
