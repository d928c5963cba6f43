import { shortList } from '../../../base/text/few.ts';
import { labelsIn } from '../../compose/labels.ts';
import { isNetworkUsed, networkKeysOf } from '../../compose/swarm/networks.ts';
import {
  fieldAt,
  fieldsOf,
  itemsOf,
  servicesOfTree,
  type Tree,
  type TreeFields,
  textOf,
} from '../../compose/values/tree.ts';
import { findExternalObjects } from '../../project/externals.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';

type NetworkSettings = NonNullable<SwarmInventory['networks'][number]['settings']>;

/**
 * Warns of networks whose settings differ from the Compose files. Docker can't change a network, and `docker stack
 * deploy` silently skips a network that exists.
 */
export function warnOfChangedNetworks(stack: string, tree: TreeFields, known: SwarmInventory): readonly string[] {
  const externals = findExternalObjects({ tree }).flatMap(({ section, key }) => (section === 'networks' ? [key] : []));
  const keys = new Set([...fieldsOf(tree.fields.get('networks')).keys(), 'default']);
  return [...keys].flatMap((key) => {
    const entry = fieldAt(tree, 'networks', key);
    const name = textOf(fieldAt(entry, 'name')) ?? `${stack}_${key}`;
    const { settings } = known.networks.find((one) => one.name === name) ?? {};
    if (settings === undefined || externals.includes(key) || !isNetworkUsed(tree, key)) return [];
    const differences = describeDifferences(entry, settings);
    if (differences.length === 0) return [];
    const users = servicesOfTree(tree).flatMap(([service, fields]) =>
      networkKeysOf(fields).includes(key) ? [service] : [],
    );
    const isTaken = subnetsOf(entry).some((block) => settings.subnets.includes(block));
    const lines = `\`name: ${name}-2\`${isTaken ? ' and another `subnet`' : ''}`;
    return [
      `the network ${name} differs from the files, and Docker can't change a network: ${differences.join('; ')}. ` +
        `To get a new one, write ${lines} under \`networks.${key}\`, and deploy. ` +
        `That restarts ${shortList(users)}. Then run \`everswarm docker -- network rm ${name}\``,
    ];
  });
}

function subnetsOf(entry: Tree | undefined): readonly string[] {
  return itemsOf(fieldAt(entry, 'ipam', 'config')).flatMap((one) => textOf(fieldAt(one, 'subnet')) ?? []);
}

function describeDifferences(
  entry: Tree | undefined,
  { isInternal, isAttachable, options, subnets }: NetworkSettings,
): string[] {
  const wants = (field: string): boolean => /^(true|yes|on|y)$/i.test(textOf(fieldAt(entry, field)) ?? '');
  const wantedOptions = labelsIn(fieldAt(entry, 'driver_opts'));
  // Swarm adds options of its own, and a subnet if the files name none, so those don't count as differences.
  const names = new Set([...wantedOptions.keys(), ...Object.keys(options).filter((name) => name === 'encrypted')]);
  const wantedValue = (name: string) => (wantedOptions.has(name) ? (textOf(wantedOptions.get(name)) ?? '') : undefined);
  const internal = isInternal ? 'it stays internal' : 'it is not internal, so its services still reach the internet';
  return [
    ...(wants('internal') === isInternal ? [] : [internal]),
    ...(wants('attachable') === isAttachable ? [] : [isAttachable ? 'it stays attachable' : 'it is not attachable']),
    ...[...names].flatMap((name) => {
      if (wantedValue(name) === options[name]) return [];
      return [Object.hasOwn(options, name) ? `its option ${name} stays as it is` : `it lacks the option ${name}`];
    }),
    ...(subnetsOf(entry).every((block) => subnets.includes(block)) ? [] : [`its subnet stays ${subnets.join(', ')}`]),
  ];
}
