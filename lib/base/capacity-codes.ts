/**
 * The codes with which EC2 says that it has no room for now, in an error or in the state reason of an instance.
 * Sources: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html and API_StateReason.html there.
 */
const OF_TYPE: ReadonlySet<string> = new Set([
  'InsufficientCapacity',
  'InsufficientCapacityOnHost',
  'InsufficientHostCapacity',
  'InsufficientInstanceCapacity',
  'InsufficientReservedInstanceCapacity',
  'Server.InsufficientInstanceCapacity',
  'UnfulfillableCapacity',
]);
const OF_ALL_TYPES: ReadonlySet<string> = new Set([
  'InsufficientAddressCapacity',
  'InsufficientFreeAddressesInSubnet',
  'InsufficientVolumeCapacity',
]);

export function isCapacityCode(code: string): boolean {
  return OF_TYPE.has(code) || OF_ALL_TYPES.has(code);
}

/** Whether EC2 may have room for another instance type. */
export function isTypeCapacityCode(code: string): boolean {
  return OF_TYPE.has(code);
}
