/*
 * Shortens our own sources for the user data, of which EC2 accepts only 16 KiB, and for the stack's template. Never
 * pass a user's text to these functions, because they don't know strings that span several lines.
 */

/** Removes indentation and empty lines. */
export function compactShell(source: string): string {
  return source.replace(/^\s+/gm, '');
}

const STRING_OR_NEEDLESS_SPACE = /("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')|#.*|(?<!\w) | (?!\w)/g;

/** Removes the comments and the white space that Python doesn't need. The program's syntax tree stays the same. */
export function compactPython(source: string): string {
  return source
    .replace(/^(?: {4})+/gm, (indentation) => '\t'.repeat(indentation.length / 4))
    .replace(STRING_OR_NEEDLESS_SPACE, '$1')
    .replace(/(?<=[,([{])\n\t*|\n\t*(?=[)\]}])/g, '')
    .replace(/\n+/g, '\n')
    .trim();
}
