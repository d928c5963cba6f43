/** An IPv4 CIDR block, such as 10.42.0.0/16. This file computes with addresses as unsigned 32-bit numbers. */

export interface Cidr {
  /** The block's first IP address, as a number. */
  readonly base: number;
  readonly prefix: number;
}

/** Parses an IPv4 address. Returns `undefined` for any unusual spelling, such as leading zeros or a short form. */
export function parseAddress(text: string): number | undefined {
  const parts = text.split('.');
  if (parts.length !== 4) return undefined;
  let address = 0;
  for (const part of parts) {
    if (!/^(0|[1-9]\d{0,2})$/.test(part) || Number(part) > 255) return undefined;
    address = address * 256 + Number(part);
  }
  return address;
}

export function formatAddress(address: number): string {
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join('.');
}

/** Parses `address/prefix`, or returns `undefined`. The address may still have host bits set: see `isCanonical`. */
export function parseCidr(text: string): Cidr | undefined {
  const [address, prefix, ...rest] = text.split('/');
  if (address === undefined || prefix === undefined || rest.length > 0) return undefined;
  const base = parseAddress(address);
  if (base === undefined || !/^(0|[1-9]\d?)$/.test(prefix) || Number(prefix) > 32) return undefined;
  return { base, prefix: Number(prefix) };
}

export function formatCidr(cidr: Cidr): string {
  return `${formatAddress(cidr.base)}/${cidr.prefix}`;
}

/** Number of addresses in the block. */
export function countAddresses(cidr: Cidr): number {
  return 2 ** (32 - cidr.prefix);
}

/** Whether a block begins at its network address: true for 10.0.0.0/8, and false for 10.0.0.1/8. */
export function isCanonical(cidr: Cidr): boolean {
  return cidr.base % countAddresses(cidr) === 0;
}

export function clearHostBits(cidr: Cidr): Cidr {
  return { base: cidr.base - (cidr.base % countAddresses(cidr)), prefix: cidr.prefix };
}

export function containsAddress(cidr: Cidr, address: number): boolean {
  return address >= cidr.base && address < cidr.base + countAddresses(cidr);
}

export function overlaps(one: Cidr, other: Cidr): boolean {
  return containsAddress(one, other.base) || containsAddress(other, one.base);
}
