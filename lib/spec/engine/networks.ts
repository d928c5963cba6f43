import type { SpecPath, SpecProblems } from '../read/problems.ts';
import {
  type Cidr,
  clearHostBits,
  containsAddress,
  countAddresses,
  formatCidr,
  isCanonical,
  overlaps,
  parseCidr,
} from '../settings/cidr.ts';
import type { EngineSettings } from './engine-fields.ts';

/** A CIDR block that the engine must not use for containers, and who uses the block already. */
export interface TakenBlock {
  readonly block: Cidr;
  readonly owner: string;
}

const USE_ANOTHER_BLOCK = 'another private block, e.g. 172.20.0.0/16';
/** The most networks in an address pool. Older engines list all networks of a pool in memory when they start. */
const MAX_NETWORKS = 65_536;

/** Refuses address settings with which an engine would not start, or could no longer reach other machines. */
export function checkEngineNetworks(
  engine: EngineSettings,
  taken: readonly TakenBlock[],
  path: SpecPath,
  problems: SpecProblems,
): void {
  const checkIsFree = (block: Cidr, at: SpecPath, value: string) => {
    const other = taken.find((takenBlock) => overlaps(takenBlock.block, block));
    if (other === undefined) return true;
    problems.add(at, value, `overlaps ${formatCidr(other.block)}, which ${other.owner}`, USE_ANOTHER_BLOCK);
    return false;
  };
  const bridge = checkBridge(engine, path, problems);
  if (bridge !== undefined) checkIsFree(clearHostBits(bridge), [...path, 'bip'], engine.bip ?? '');
  checkFixedCidr(engine, bridge, path, problems);
  const pools: Cidr[] = [];
  for (const [index, { base, size }] of (engine['default-address-pools'] ?? []).entries()) {
    const at = [...path, 'default-address-pools', index];
    const block = readPool({ base, size }, at, problems);
    if (block === undefined || !checkIsFree(block, [...at, 'base'], base)) continue;
    const other = pools.find((pool) => overlaps(pool, block));
    if (other !== undefined)
      problems.add([...at, 'base'], base, `overlaps the pool ${formatCidr(other)}`, USE_ANOTHER_BLOCK);
    pools.push(block);
  }
}

/** Validates one entry of `default-address-pools`. @returns the pool's block, or `undefined` if it was refused */
function readPool(
  { base, size }: { readonly base: string; readonly size: number },
  path: SpecPath,
  problems: SpecProblems,
): Cidr | undefined {
  const block = parseCidr(base);
  if (block === undefined || !isCanonical(block)) {
    const remedy = block === undefined ? 'an IPv4 block, e.g. 172.20.0.0/16' : formatCidr(clearHostBits(block));
    problems.add([...path, 'base'], base, 'is not a valid IPv4 block', remedy);
    return undefined;
  }
  if (size < block.prefix) {
    const found = `gives networks that are larger than their pool ${base}, so the engine would not start`;
    problems.add([...path, 'size'], size, found, `a number from ${block.prefix} to 29`);
    return undefined;
  }
  if (2 ** (size - block.prefix) > MAX_NETWORKS) {
    const found = `gives more than ${MAX_NETWORKS} networks`;
    problems.add([...path, 'size'], size, found, `a number from ${block.prefix} to ${block.prefix + 16}`);
    return undefined;
  }
  return block;
}

function checkBridge({ bip }: EngineSettings, path: SpecPath, problems: SpecProblems): Cidr | undefined {
  if (bip === undefined) return undefined;
  const address = parseCidr(bip);
  const isLast = address !== undefined && address.base === clearHostBits(address).base + countAddresses(address) - 1;
  if (address !== undefined && address.prefix <= 29 && !isCanonical(address) && !isLast) return address;
  const example =
    address === undefined
      ? '172.26.0.1/16'
      : formatCidr({ base: clearHostBits(address).base + 1, prefix: Math.min(address.prefix, 29) });
  const found =
    address === undefined ? 'is not an IP address with a prefix' : 'is not a usable IP address for the bridge';
  problems.add([...path, 'bip'], bip, found, `the address of the bridge with its prefix, e.g. ${example}`);
  return undefined;
}

function checkFixedCidr(
  engine: EngineSettings,
  bridge: Cidr | undefined,
  path: SpecPath,
  problems: SpecProblems,
): void {
  const fixedCidr = engine['fixed-cidr'];
  if (fixedCidr === undefined) return;
  const block = parseCidr(fixedCidr);
  const isInside = block !== undefined && bridge !== undefined && containsAddress(clearHostBits(bridge), block.base);
  if (isInside && block.prefix >= bridge.prefix && isCanonical(block)) return;
  const found =
    bridge === undefined ? 'needs the address of its bridge' : 'is not a CIDR block inside the network of `bip`';
  problems.add([...path, 'fixed-cidr'], fixedCidr, found, '`bip: 172.26.0.1/16` with `fixed-cidr: 172.26.1.0/24`');
}
