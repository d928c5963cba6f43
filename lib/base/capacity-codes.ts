/**
 * The codes with which EC2 says that it has no capacity for one instance type at the moment. They appear in an error,
 * or in the state reason of an instance. The codes in `FOR_ALL_TYPES` say the same about all instance types.
 * Sources: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html and API_StateReason.html there.
 */
const FOR_ONE_TYPE: ReadonlySet<string> = new Set([
  'InsufficientCapacity',
  'InsufficientCapacityOnHost',
  'InsufficientHostCapacity',
  'InsufficientInstanceCapacity',
  'InsufficientReservedInstanceCapacity',
  'Server.InsufficientInstanceCapacity',
  'UnfulfillableCapacity',
]);
const FOR_ALL_TYPES: ReadonlySet<string> = new Set([
  'InsufficientAddressCapacity',
  'InsufficientFreeAddressesInSubnet',
  'InsufficientVolumeCapacity',
]);

export function isCapacityCode(code: string): boolean {
  return FOR_ONE_TYPE.has(code) || FOR_ALL_TYPES.has(code);
}

/** Whether a code says that EC2 lacks only this instance type, so that another type may still launch. */
export function isTypeCapacityCode(code: string): boolean {
  return FOR_ONE_TYPE.has(code);
}
