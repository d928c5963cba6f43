/** Formats the flags with which a person accepts a risk to volumes or files: `--skip shop_db --skip shop_uploads`. */
export function formatSkipFlags(names: readonly string[]): string {
  return names.map((name) => `--skip ${name}`).join(' ');
}
