/** Replaces the line ends of Windows, which Git or an editor may have written. A shell can't run a script with them. */
export function withUnixLineEnds(text: string): string {
  return text.replaceAll('\r\n', '\n');
}

/** Changes the line ends in a file of any 8-bit encoding, and no other byte. */
export function convertLineEnds(content: Uint8Array, end: '\n' | '\r\n'): Buffer {
  return Buffer.from(Buffer.from(content).toString('latin1').replace(/\r?\n/g, end), 'latin1');
}
