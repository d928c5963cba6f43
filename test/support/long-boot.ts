import { createHash } from 'node:crypto';

/** Text that gzip shortens only by a quarter. */
export function noise(length: number): string {
  return createHash('shake256', { outputLength: length }).digest('base64url').slice(0, length);
}

/** Valid commands with this much noise. */
export function noisyCommands(length: number): string[] {
  return (noise(length).match(/.{1,4000}/g) ?? []).map((text) => `echo ${text}`);
}

/** With this, no group's boot script fits into EC2's user data. */
export const TOO_LONG = { initCommands: noisyCommands(16_000) };
