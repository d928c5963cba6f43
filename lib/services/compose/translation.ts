import type { JudgedLeak, Leak } from './leaks/leak.ts';
import type { LocalFiles } from './local-files.ts';
import type { Problem } from './problems.ts';
import type { Addition, Results } from './results.ts';
import type { Fields } from './values/tree.ts';
import type { Variables } from './variables/use.ts';

/** What a translation knows beside the files. */
export interface Project {
  readonly stack: string;
  /** All relative paths start here, also those of included and extended files. */
  readonly folder: string;
  readonly variables: Variables;
  /** What the earlier translations found. */
  readonly results: Results;
  /** Whether the reader or one of them has said so. */
  readonly wasRefused?: boolean;
}

/** A line that the plan shows below a service, if it adds or changes the service. */
export interface ServiceLine {
  readonly service: string;
  readonly line: string;
}

export interface Translated {
  /** @default the files stay as they are */
  readonly tree?: Fields;
  /** What the user should know, one sentence each. */
  readonly notes?: readonly string[];
  /** The same for what can change values, or cost data. */
  readonly warnings?: readonly string[];
  readonly problems?: readonly Problem[];
  readonly leaks?: readonly Leak[];
  /** The names of the leaks that lines allow, also those of other translations. */
  readonly allows?: readonly string[];
  readonly lines?: readonly ServiceLine[];
  /** Earlier versions of Everswarm refused these files, so no running stack depends on how they were read. */
  readonly wasRefused?: boolean;
  readonly results?: Results;
}

/** Turns a part of Compose into what a Swarm can run. */
export interface Translation<Facts = unknown> {
  /** Looks at this computer. It gets the same tree as `translate`. */
  gather?(tree: Fields, files: LocalFiles, results: Results, stack: string): Promise<Facts>;
  /** A pure function. */
  translate(tree: Fields, project: Project, facts: Facts): Translated;
}

export interface TranslatedFiles {
  readonly tree: Fields;
  /** By the name of the service. */
  readonly lines: ReadonlyMap<string, readonly string[]>;
  readonly warnings: readonly string[];
  readonly results: Results;
}

/** Passes the files through all translations. Their notes and problems go to `files`. */
export async function translateAll(
  translations: readonly Translation[],
  given: { readonly tree: Fields; readonly stack: string; readonly wasRefused?: boolean },
  files: LocalFiles,
): Promise<TranslatedFiles> {
  const { folder, variables, notes, problems } = files;
  const lines = new Map<string, readonly string[]>();
  const warnings: string[] = [];
  const [leaks, allowed]: [Leak[], string[]] = [[], []];
  let { tree, wasRefused = false } = given;
  let results: Results = {};
  for (const translation of translations) {
    const facts = await translation.gather?.(tree, files, results, given.stack);
    const done = translation.translate(tree, { stack: given.stack, folder, variables, results, wasRefused }, facts);
    tree = done.tree ?? tree;
    results = { ...results, ...done.results };
    wasRefused ||= done.wasRefused === true;
    warnings.push(...(done.warnings ?? []));
    leaks.push(...(done.leaks ?? []));
    allowed.push(...(done.allows ?? []));
    notes.push(...(done.notes ?? []));
    for (const { place, path, value, found, remedy } of done.problems ?? []) {
      problems.add(place, path, value, found, remedy);
    }
    for (const { service, line } of done.lines ?? []) lines.set(service, [...(lines.get(service) ?? []), line]);
  }
  if (allowed.length > 0) results = { ...results, allowed };
  const judged = leaks.map((leak): JudgedLeak => ({ ...leak, state: allowed.includes(leak.name) ? 'allowed' : 'new' }));
  return { tree, lines, warnings, results: leaks.length === 0 ? results : { ...results, leaks: judged } };
}

/** The results with these additions after those of earlier translations. */
export function adding({ results }: Project, additions: readonly Addition[]): Pick<Translated, 'results'> {
  return additions.length === 0 ? {} : { results: { additions: [...(results.additions ?? []), ...additions] } };
}
