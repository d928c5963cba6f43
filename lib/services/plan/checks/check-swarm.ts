import type { Bundle } from '../../compose/bundle.ts';
import { wantsAddress } from '../../compose/checks/address-labels.ts';
import { type DeclaredPort, portModesClash } from '../../compose/checks/check-ports.ts';
import { portKey } from '../../compose/ports.ts';
import { fieldAt, fieldsOf } from '../../compose/values/tree.ts';
import type { StackPlanInput } from '../../model/plan-input.ts';
import { adviseCreatingNetwork, findExternalObjects } from '../../project/externals.ts';
import { checkSecretSource } from '../../project/secrets/check-source.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';
import { checkAddresses } from './check-addresses.ts';

const CREATION_ADVICE = {
  secrets: (name: string) => `\`everswarm docker -- secret create ${name} -\` with the content as its input`,
  configs: (name: string) => `\`everswarm docker -- config create ${name} -\` with the content as its input`,
  networks: adviseCreatingNetwork,
} as const;

/** Reports external networks, secrets and configs that the Swarm lacks, and ports that other services publish. */
export function checkAgainstSwarm(bundle: Bundle, known: SwarmInventory, input: StackPlanInput): void {
  checkSecretSource(bundle, known);
  const { prune } = input.intent;
  const { problems, ports, stack, tree } = bundle;
  const names = { ...known, networks: known.networks.map(({ name }) => name) };
  for (const { section, key, name, entry } of findExternalObjects(bundle)) {
    if (names[section].includes(name)) continue;
    const found = `is external, but the Swarm has no ${section.slice(0, -1)} ${name}`;
    problems.add(entry.place, [section, key], undefined, found, CREATION_ADVICE[section](name));
  }
  const declaredServices = new Set([...fieldsOf(tree.fields.get('services')).keys()].map((name) => `${stack}_${name}`));
  for (const port of ports) {
    const owner = known.ports.find((other) => portKey(other) === portKey(port) && portModesClash(other, port));
    // A port of this stack's own service is no conflict, because that service gets new ports or is removed.
    if (owner === undefined || declaredServices.has(owner.service)) continue;
    if (prune && owner.service.startsWith(`${stack}_`)) continue;
    const found = `publishes port ${portKey(port)}, which the service ${owner.service} has already`;
    problems.add(port.entry.place, port.path, undefined, found, adviseOnTakenPort(port, owner.service, bundle));
  }
  checkAddresses(bundle, known, input);
}

function adviseOnTakenPort(
  { target, protocol, mode, service }: DeclaredPort,
  owner: string,
  { stack, tree }: Bundle,
): string {
  if (owner.startsWith(`${stack}_`))
    return 'another port, or --prune, which removes services that are no longer in the files';
  if (mode === 'host') return 'another port';
  const anyPort = `"${target}${protocol === 'tcp' ? '' : `/${protocol}`}" alone, so that Swarm chooses a free port`;
  return wantsAddress(fieldAt(tree, 'services', service))
    ? `${anyPort}. The URL stays the same`
    : `another port, or ${anyPort}`;
}
