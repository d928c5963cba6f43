import { StructureError } from './print-check.ts';

/** A mistake in a template, and its place. The line and the column both count from 1. */
export interface TemplateMistake {
  readonly line: number;
  readonly column: number;
  readonly found: string;
  readonly remedy: string;
}

const NAMES = 'a name that `everswarm cluster metadata` prints';

/**
 * The error that `refuseWholeJson` throws. It already has the description and the position of the template's mistake,
 * so the code that reports it needn't work them out.
 */
class KnownMistake extends Error {
  readonly mistake: TemplateMistake;
  constructor(mistake: TemplateMistake) {
    super(mistake.found);
    this.mistake = mistake;
  }
}

/** Matches a Docker format such as `--format '{{.State.Running}}'`, which has the same braces as our templates. */
const FIELD = /\{\{-?\s*(?:\w+\s+)*\.[A-Z][^}]*\}\}/;
/** Matches `--format '{{json .}}'`. Handlebars accepts it, and would print all the metadata of the template. */
const WHOLE_JSON = /(?<=--format[= ]+['"]?)\{\{\s*json\s+\.\s*\}\}/;

/** Throws if a template contains `--format '{{json .}}'`, which was meant for Docker and not for Handlebars. */
export function refuseWholeJson(template: string): void {
  const mistake = findDockerFormat(template, WHOLE_JSON);
  if (mistake !== undefined) throw new KnownMistake(mistake);
}

function findDockerFormat(text: string, pattern: RegExp): TemplateMistake | undefined {
  const lines = text.split('\n');
  const index = lines.findIndex((line) => pattern.test(line));
  const found = pattern.exec(lines[index] ?? '');
  if (found === null) return undefined;
  const place = { line: index + 1, column: found.index + 1 };
  const remedy = `\`\\${found[0]}\` to leave it to Docker`;
  return { ...place, found: `contains \`${found[0]}\`, which is no template of Everswarm`, remedy };
}

/** Says in plain words what an error of Handlebars means, and where in the template its cause is. */
export function explainTemplateMistake(error: unknown, template: string): TemplateMistake {
  if (error instanceof KnownMistake) return error.mistake;
  const message = error instanceof Error ? error.message : String(error);
  const [, parsed] = /^(?:Parse error|Lexical error) on line (\d+)/.exec(message) ?? [];
  const { lineNumber = Number(parsed ?? 1), column = 0 } = Object(error) as { lineNumber?: number; column?: number };
  const line = template.split('\n')[lineNumber - 1] ?? '';
  const place = { line: lineNumber, column: column + 1 };
  const docker = findDockerFormat(line, FIELD);
  if (docker !== undefined) return { ...docker, line: lineNumber };
  if (error instanceof StructureError) return { ...place, found: error.message, remedy: error.remedy };
  if (parsed !== undefined) {
    const near = message.split('\n')[1] ?? '';
    return {
      ...place,
      found: `is no valid template, near ${near}`,
      remedy: 'the form that `everswarm docs flavors` shows',
    };
  }
  const [, name] = /^"(.*)" not defined in /s.exec(message) ?? [];
  const fullName = name === undefined ? undefined : /^[^\s(){}|]+/.exec(line.slice(column))?.[0];
  const missing = fullName?.includes(name ?? '')
    ? { ...place, name: fullName }
    : locateNameWithMissingParent(message, template);
  if (missing === undefined) return { ...place, found: `can't be filled in: ${message}`, remedy: NAMES };
  const { name: unknown, ...at } = missing;
  return { ...at, found: `uses "${unknown}", which does not exist`, remedy: NAMES };
}

/**
 * Finds the place of a name such as `a.b.c` whose parent `a.b` is missing. Handlebars then fails with a plain
 * JavaScript error, which has no line or column.
 */
function locateNameWithMissingParent(message: string, template: string) {
  const [, name] = /(?:reading|search for) '([^']+)'/.exec(message) ?? [];
  if (name === undefined) return undefined;
  const readsName = (path: string) => path.split('.').slice(1).includes(name);
  for (const [index, line] of template.split('\n').entries()) {
    const found = [...line.matchAll(/[^\s(){}|]+/g)].find(([path]) => readsName(path));
    if (found !== undefined) return { line: index + 1, column: found.index + 1, name: found[0] };
  }
  return undefined;
}
