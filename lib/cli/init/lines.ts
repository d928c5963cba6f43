export function lineEndOf(text: string): string {
  return /\r?\n/.exec(text)?.[0] ?? '\n';
}

export function splitTextLines(text: string): readonly string[] {
  return text.replace(/^\ufeff/, '').split(/\r?\n/);
}

/** Appends lines with the text's own line ends. */
export function withLines(text: string, lines: readonly string[]): string {
  if (lines.length === 0) return text;
  const end = lineEndOf(text);
  return `${text}${text === '' || text.endsWith('\n') ? '' : end}${lines.map((line) => line + end).join('')}`;
}

/** The lines of `after` that `before` lacks. Lines must not have changed their order. */
export function addedLines(before: string, after: string): readonly string[] {
  const oldLines = splitTextLines(before);
  const newLines = splitTextLines(after);
  const newLineSet = new Set(newLines);
  // The old lines that are still in the new text, in their order. The loop below skips them as it meets them. Changed
  // or removed lines are left out here, because the loop would wait for them forever.
  const survivingLines = oldLines.filter((line) => newLineSet.has(line));
  let next = 0;
  return newLines.filter((line) => {
    if (line !== survivingLines[next]) return line.trim() !== '';
    next += 1;
    return false;
  });
}
