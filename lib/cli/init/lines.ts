export function lineEndOf(text: string): string {
  return /\r?\n/.exec(text)?.[0] ?? '\n';
}

export function splitTextLines(text: string): readonly string[] {
  return text.split(/\r?\n/);
}

/** Appends lines with the text's own line ends. */
export function withLines(text: string, lines: readonly string[]): string {
  if (lines.length === 0) return text;
  const end = lineEndOf(text);
  return `${text}${text === '' || text.endsWith('\n') ? '' : end}${lines.map((line) => line + end).join('')}`;
}

/**
 * Returns the non-empty lines that an edit has added to a file, given the file's text before and after the edit. The
 * result is only right if the edit has not reordered existing lines.
 */
export function addedLines(before: string, after: string): readonly string[] {
  const oldLines = splitTextLines(before);
  const newLines = splitTextLines(after);
  const newLineSet = new Set(newLines);
  // The old lines that the new text still has, in their order. The filter below walks through this list in step with
  // the new text, and takes every other line for added. A removed line would never match and so block that walk, which
  // is why it is not in the list.
  const survivingLines = oldLines.filter((line) => newLineSet.has(line));
  let next = 0;
  return newLines.filter((line) => {
    if (line !== survivingLines[next]) return line.trim() !== '';
    next += 1;
    return false;
  });
}

/** Returns the lines that a file no longer has anywhere after an edit. */
export function removedLines(before: string, after: string): readonly string[] {
  const remaining = new Set(splitTextLines(after));
  return splitTextLines(before).filter((line) => line.trim() !== '' && !remaining.has(line));
}
