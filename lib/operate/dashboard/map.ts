import { formatAge } from '../../base/text/words.ts';
import type { MachineOverview } from '../overview/machine-overview.ts';
import type { ClusterOverview, GroupOverview } from '../overview/overview.ts';
import { type DashboardButtonContext, type OrderButton, replaceButton } from './order-button.ts';
import { CONDITION_TONES, CONDITIONS, type DashboardTone, SIGNS } from './tones.ts';

/** A box on the dashboard that shows one machine with its details. */
export interface MachineTile {
  readonly name: string;
  readonly tone: DashboardTone;
  readonly sign: string;
  /** The machine's condition in one word, such as `healthy`. */
  readonly condition: string;
  /** The machine's role: `leader`, `manager` or `worker`, or an empty string if it is in no Swarm. */
  readonly role: string;
  readonly leader: boolean;
  /** The details on a machine's tile, such as its instance ID, its EBS volume and its age, as far as they are known. */
  readonly facts: readonly string[];
  readonly notes: readonly string[];
  readonly replace: OrderButton | undefined;
}

/** A small square on the dashboard that shows one machine of a large group, without details. */
export interface MachineCell {
  readonly tone: DashboardTone;
  /** The symbol in a machine's square, such as `✕`. Empty if the machine is healthy. */
  readonly sign: string;
  /** The cell's tooltip. */
  readonly title: string;
}

/** The part of the dashboard's map that shows the machines of one group in one availability zone. */
export interface GroupBlock {
  readonly group: string;
  /** The conditions of the block's machines, such as `34 of 35 healthy, 1 starting`. */
  readonly summary: string;
  readonly tiles: readonly MachineTile[];
  readonly cells: readonly MachineCell[];
  /**
   * How many unhealthy machines the dashboard shows only as small squares, because too many are unhealthy to show each
   * with its details.
   */
  readonly more: number;
}

export interface ZoneColumn {
  readonly zone: string;
  readonly blocks: readonly GroupBlock[];
}

/** In a group with up to this many machines, the dashboard shows every machine as a tile with its details. */
const MAX_TILES = 24;
/**
 * In a large group, the dashboard shows only unhealthy machines as tiles with details, and at most this many in each
 * zone.
 */
const MAX_UNHEALTHY_TILES = 6;

/**
 * Builds the dashboard's column of machines for each availability zone. A column has the groups in the order of the
 * overview, and then the machines that `swarm.yaml` doesn't declare.
 */
export function zoneColumns(overview: ClusterOverview, buttonContext: DashboardButtonContext): readonly ZoneColumn[] {
  const { others, at } = overview;
  const groups = overview.groups.map(withVacancies);
  const all = [...groups.flatMap(({ machines }) => machines), ...others];
  const zones = [...new Set(all.map(zoneOf))].sort();
  const declaredTile = (machine: MachineOverview): MachineTile => ({
    ...buildTile(machine, at),
    replace: replaceButton(machine, buttonContext),
  });
  const undeclaredTile = (machine: MachineOverview): MachineTile => buildTile(machine, at);
  return zones.map((zone) => {
    const blocks = groups.flatMap((group) => {
      const machinesInZone = group.machines.filter((machine) => zoneOf(machine) === zone);
      return machinesInZone.length === 0
        ? []
        : [buildBlock(group.name, machinesInZone, hasOnlyTiles(group), declaredTile)];
    });
    const undeclared = others.filter((machine) => zoneOf(machine) === zone);
    return {
      zone,
      blocks: undeclared.length === 0 ? blocks : [...blocks, buildBlock(OTHERS, undeclared, false, undeclaredTile)],
    };
  });
}

/** Adds the machines that a group lacks, so that a dead worker has a red tile until its successor is launched. */
function withVacancies(group: GroupOverview): GroupOverview {
  const { vacancies = [] } = group;
  const missing = vacancies.map(
    ({ instanceId, zone }): MachineOverview => ({
      group: group.name,
      logicalId: undefined,
      instanceId,
      zone,
      address: undefined,
      state: undefined,
      launchedAt: undefined,
      node: undefined,
      keptFree: false,
      upToDate: undefined,
      volumeId: undefined,
      condition: 'missing',
      order: undefined,
      notes:
        instanceId === undefined ? [] : [{ kind: 'waiting', text: 'this machine has ended, and has no successor yet' }],
    }),
  );
  const present = group.machines.filter(
    ({ instanceId }) => !vacancies.some((ended) => ended.instanceId === instanceId),
  );
  return { ...group, machines: [...present, ...missing] };
}

const OTHERS = 'not declared';

function zoneOf({ zone }: MachineOverview): string {
  return zone ?? 'no zone yet';
}

/**
 * Whether the dashboard shows every machine of a group as a tile with details. It does so for small groups, and for
 * groups with fixed IP addresses (logical IDs).
 */
function hasOnlyTiles({ machines }: GroupOverview): boolean {
  return machines.length <= MAX_TILES || machines.every(({ logicalId }) => logicalId !== undefined);
}

function buildBlock(
  group: string,
  machines: readonly MachineOverview[],
  onlyTiles: boolean,
  tile: (machine: MachineOverview) => MachineTile,
): GroupBlock {
  const ordered = onlyTiles ? machines : [...machines].sort((a, b) => rankByCondition(a) - rankByCondition(b));
  const unhealthy = ordered.filter(({ condition }) => condition !== 'healthy');
  const detailed = onlyTiles ? ordered : unhealthy.slice(0, MAX_UNHEALTHY_TILES);
  const hasTile = new Set(detailed);
  const rest = ordered.filter((machine) => !hasTile.has(machine));
  return {
    group,
    summary: summarizeConditions(machines),
    tiles: detailed.map(tile),
    cells: rest.map(buildCell),
    more: rest.filter(({ condition }) => condition !== 'healthy').length,
  };
}

function rankByCondition({ condition }: MachineOverview): number {
  return CONDITIONS.indexOf(condition);
}

function summarizeConditions(machines: readonly MachineOverview[]): string {
  const count = (countedCondition: MachineOverview['condition']): number =>
    machines.filter(({ condition }) => condition === countedCondition).length;
  if (count('unknown') === machines.length) return `${machines.length} unknown`;
  const others = CONDITIONS.filter((condition) => condition !== 'healthy' && count(condition) > 0);
  return [
    `${count('healthy')} of ${machines.length} healthy`,
    ...others.map((condition) => `${count(condition)} ${condition}`),
  ].join(', ');
}

function buildTile(machine: MachineOverview, now: number): MachineTile {
  const { condition, logicalId, instanceId, volumeId, launchedAt, node, upToDate, state } = machine;
  const tone = CONDITION_TONES[condition];
  return {
    name: logicalId ?? instanceId ?? 'no machine',
    tone,
    sign: SIGNS[tone],
    condition,
    role: node?.leader === true ? 'leader' : (node?.role ?? ''),
    leader: node?.leader === true,
    facts: [
      logicalId === undefined ? machine.address : instanceId,
      volumeId,
      launchedAt === undefined ? undefined : `${formatAge(now - launchedAt)} old`,
      state === undefined || state === 'running' ? undefined : state,
      node === undefined || node.availability === 'active' ? undefined : node.availability,
      upToDate === false ? 'outdated configuration' : undefined,
    ].filter((fact) => fact !== undefined),
    // A machine's tile shows each note without its general advice, because the dashboard shows that advice once, above
    // the machines.
    notes: machine.notes.map(({ text, summary = text }) => summary),
    replace: undefined,
  };
}

function buildCell({ condition, instanceId, logicalId }: MachineOverview): MachineCell {
  const tone = CONDITION_TONES[condition];
  const name = logicalId ?? instanceId ?? '';
  return condition === 'healthy'
    ? { tone, sign: '', title: name }
    : { tone, sign: SIGNS[tone], title: `${name} ${condition}` };
}
