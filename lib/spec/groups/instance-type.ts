export type Architecture = 'arm64' | 'x86_64';

/** `family.size`, e.g. `t4g.small`, `m7gd.2xlarge`, `c8gn.metal-24xl`. Source: naming conventions, EC2 User Guide. */
export const INSTANCE_TYPE = /^[a-z][a-z0-9-]{0,20}\.(nano|micro|small|medium|large|\d{0,3}xlarge|metal(-\d{1,3}xl)?)$/;

/**
 * The processor architecture, read from the name of the instance type. Graviton families have a `g` after the digit of
 * their generation (t4g, m7gd, c8gn, im4gn); only the first one is called a1. A `g` before the digit means GPUs (g4dn).
 * Source: https://docs.aws.amazon.com/ec2/latest/instancetypes/instance-type-names.html
 */
export function architectureOf(instanceType: string): Architecture {
  const family = instanceType.split('.', 1)[0] ?? '';
  // NVIDIA's Grace is the only other Arm processor; its families contain `-gb`.
  if (family === 'a1' || family.includes('-gb')) return 'arm64';
  const attributes = /^[a-z]+\d+([a-z]*)/.exec(family)?.[1] ?? '';
  return attributes.includes('g') ? 'arm64' : 'x86_64';
}

const ON_XEN = /^(t[12]|m[1-4]|c[134]|r[34]|x1e?|d2|h1|i[23]|f1|g3s?|p[23])\.(?!metal)/;

/**
 * Whether an instance type runs on Nitro. Machines of the older Xen types don't see the IDs of their volumes.
 * Source: https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/instance-types.html#instance-hypervisor-type
 */
export function isNitro(instanceType: string): boolean {
  return !ON_XEN.test(instanceType);
}

/** The GiB of memory of the size `large`, by the first letter of the instance family. */
const LARGE_MEMORY: Readonly<Record<string, number>> = { c: 4, m: 8, r: 16, t: 8 };
const PARTS_OF_LARGE: Readonly<Record<string, number>> = { nano: 16, micro: 8, small: 4, medium: 2, large: 1 };
const PROPORTIONAL = /^(?!c5n)(?:t[2-4]|[cmr][5-9])[a-z-]*\.(?:(\d*)xlarge|(nano|micro|small|medium|large))$/;

/**
 * Derives an instance type's GiB of memory from its name. Returns `undefined` outside the common families.
 * Source: EC2 User Guide, the tables of general purpose, compute optimized and memory optimized instances
 */
export function deriveMemoryFromTypeName(instanceType: string): number | undefined {
  const [name, xlarges, size = ''] = PROPORTIONAL.exec(instanceType) ?? [];
  const large = LARGE_MEMORY[instanceType.charAt(0)];
  if (name === undefined || large === undefined) return undefined;
  const parts = PARTS_OF_LARGE[size];
  return parts === undefined ? 2 * large * Number(xlarges || 1) : large / parts;
}
