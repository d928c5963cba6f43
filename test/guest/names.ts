/** `files/server.py` has the same address and instance. */
export const GUEST = {
  address: '10.42.0.10',
  instanceId: 'i-00000000000000000',
  stateVolume: 'vol-0123456789abcdef0',
  dataVolume: 'vol-0123456789abcdef1',
} as const;
