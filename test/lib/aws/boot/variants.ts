import { createHash } from 'node:crypto';
import type { BootOptions } from '../../../../lib/aws/boot/boot.ts';
import { specWith } from '../machine.ts';

const noise = (length: number) => createHash('shake256', { outputLength: length }).update('noise').digest('base64');

/** Random words, which have the boot script's alphabet, so that they gain little from separate blocks. */
const words = (length: number) =>
  noise(length)
    .toLowerCase()
    .replace(/[^a-y]/g, (sign) => ' etaosin'.charAt(sign.charCodeAt(0) % 8));

/** The number of combinations of the boot script's optional parts. */
export const VARIANTS = 64;

/** One combination of the boot script's optional parts, with an init command of `length` random characters. */
export function bootVariant(variant: number, length: number): BootOptions {
  const [hasVolume, hasLogs, servesRoles, installs, hasSettings, isText] = [1, 2, 4, 8, 16, 32].map(
    (bit) => (variant & bit) > 0,
  );
  const { spec } = specWith({
    initCommands: [(isText ? words : noise)(length).slice(0, length)],
    ...(hasLogs && { logs: 'cloudwatch' }),
    ...(servesRoles && { servesRoles }),
    ...(installs && { ami: { source: { kind: 'id', imageId: 'ami-1' }, docker: 'install' } }),
    ...(hasSettings && {
      sysctls: { 'vm.max_map_count': '262144' },
      engine: { 'default-ulimits': {}, proxies: { 'http-proxy': 'http://proxy:3128' } },
    }),
  });
  const committed = { spec, deployment: { logGroup: 'logs' } };
  if (!hasVolume) return { committed, group: 'workers' };
  const reserved = hasSettings ? ['shop_data'] : [];
  return { committed, group: 'managers', logicalId: '10.42.0.10', volumeId: 'vol-0123456789abcdef0', reserved };
}
