import { gzipSync } from 'node:zlib';

/** EC2's limit for user data before it is encoded (RunInstances, UserData). */
export const USER_DATA_LIMIT = 16_384;

/**
 * The user data of a launch request, in bytes. Compresses a text that is too long for EC2, because cloud-init accepts both
 * (https://docs.cloud-init.io/en/latest/explanation/format.html, "Gzip compressed content").
 */
export function encodeUserData(text: string): Buffer {
  const plain = Buffer.from(text);
  if (plain.length <= USER_DATA_LIMIT) return plain;
  // What fits in this form must keep it, because EC2 refuses a repeated launch request whose bytes differ.
  const usual = gzipSync(plain, { level: 9 });
  if (usual.length <= USER_DATA_LIMIT) return usual;
  // With less memory, zlib writes smaller blocks with their own codes. That suits a script with packed flavors in it.
  return [4, 5, 6, 7]
    .map((memLevel) => gzipSync(plain, { level: 9, memLevel }))
    .reduce((smallest, other) => (other.length < smallest.length ? other : smallest), usual);
}
