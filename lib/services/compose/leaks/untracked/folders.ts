/** Recognises the folders that tools fill. Their test keys, fixtures and indexes are no secrets of the project. */

/** Matches the folders in which package managers and other tools keep files that aren't the project's own. */
const PACKAGES =
  /^(node_modules|bower_components|(site|dist)-packages|\.(git|venv|tox|yarn|pnpm-store|npm|nuget|everswarm))$/;
/** These folders have packages in their subfolders, and their tool's login in their own files. */
const HOME_OF_TOOL = /^\.(bundle|cargo|gradle|m2|terraform)$/;
/** Folders that have dependencies only if one of these files lies beside them. `apps/vendor` may well be an app. */
const MANIFESTS_BY_FOLDER: ReadonlyMap<string, readonly string[]> = new Map([
  ['vendor', ['composer.json', 'go.mod', 'go.work', 'Gemfile', 'Cargo.toml']],
  ['deps', ['mix.exs']],
]);
/** Matches what pip, conda, NuGet and Go leave in a folder of packages, whatever it is called. */
const MARK_OF_PACKAGES = /^conda-meta$|\.(dist-info|nupkg\.sha512)$|@v\d+\.\d+\.\d+/;

/** Whether a folder's name shows that it has installed packages. @param siblings the names beside the folder */
export function isNamedForPackages(name: string, siblings: readonly string[]): boolean {
  return PACKAGES.test(name) || (MANIFESTS_BY_FOLDER.get(name) ?? []).some((one) => siblings.includes(one));
}

export function isHomeOfTool(name: string): boolean {
  return HOME_OF_TOOL.test(name);
}

/** Whether the names in a folder show that a package manager has filled the folder. */
export function listsPackages(names: readonly string[]): boolean {
  const hasGems = names.includes('gems') && names.includes('specifications');
  return hasGems || names.some((name) => MARK_OF_PACKAGES.test(name));
}

const OUTPUT = /(^|\/)(dist|_?build|out|target|coverage|cdk\.out|staticfiles|_site|storybook-static)$/;
const HIDDEN_OUTPUT = /(^|\/)\.(next|nuxt|output|svelte-kit|astro|angular|turbo|nx|docusaurus|dart_tool|vs)$/;
const CACHE = /(^|\/)(__pycache__|\.([\w-]*cache|hypothesis)|(tmp|var|framework)\/cache)$/;
const OUTPUT_OF_DOTNET = /(^|\/)(bin|obj|publish|artifacts)$/;

/**
 * Whether a folder is named like the output or the cache of a build.
 * @param siblings the names beside the folder
 */
export function isNamedForOutput(path: string, siblings: readonly string[]): boolean {
  if (OUTPUT_OF_DOTNET.test(path)) return siblings.some((name) => /\.((cs|fs|vb)proj|slnx?)$/.test(name));
  return [OUTPUT, HIDDEN_OUTPUT, CACHE].some((pattern) => pattern.test(path));
}
