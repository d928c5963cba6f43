import { createHash } from 'node:crypto';

/** The SHA-256 hash of a text as 64 hex digits. It identifies a text, such as a spec, where the text would not fit. */
export function textHash(serialized: string): string {
  return createHash('sha256').update(serialized).digest('hex');
}

/** The first 8 digits of `textHash`. They must never change, because stored records and volumes' names contain them. */
export function shortHash(text: string): string {
  return textHash(text).slice(0, 8);
}
