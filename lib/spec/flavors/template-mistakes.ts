import { StructureError } from './print-check.ts';

/** What a template does wrong, and where: both numbers count from 1. */
export interface TemplateMistake {
  readonly line: number;
  readonly column: number;
  readonly found: string;
  readonly remedy: string;
}

const NAMES = 'a name that `everswarm metadata` prints';

class Known extends Error {
  readonly mistake: TemplateMistake;
  constructor(mistake: TemplateMistake) {
    super(mistake.found);
    this.mistake = mistake;
  }
}

/** `--format '{{.State.Running}}'`: Docker's templates have the same braces. */
const FIELD = /\{\{-?\s*(?:\w+\s+)*\.[A-Z][^}]*\}\}/;
/** Handlebars accepts it, and would print everything that a template knows. */
const WHOLE_JSON = /(?<=--format[= ]+['"]?)\{\{\s*json\s+\.\s*\}\}/;

/** @throws Error for `--format '{{json .}}'` */
export function refuseWholeJson(template: string): void {
  const mistake = dockerFormat(template, WHOLE_JSON);
  if (mistake !== undefined) throw new Known(mistake);
}

function dockerFormat(text: string, pattern: RegExp): TemplateMistake | undefined {
  const lines = text.split('\n');
  const index = lines.findIndex((one) => pattern.test(one));
  const found = pattern.exec(lines[index] ?? '');
  if (found === null) return undefined;
  const place = { line: index + 1, column: found.index + 1 };
  const remedy = `\`\\${found[0]}\` to leave it to Docker`;
  return { ...place, found: `contains \`${found[0]}\`, which is no template of Everswarm`, remedy };
}

/** Says in plain words what an error of Handlebars means, and where in the template its cause is. */
export function mistakeOf(error: unknown, template: string): TemplateMistake {
  if (error instanceof Known) return error.mistake;
  const message = error instanceof Error ? error.message : String(error);
  const [, parsed] = /^(?:Parse error|Lexical error) on line (\d+)/.exec(message) ?? [];
  const { lineNumber = Number(parsed ?? 1), column = 0 } = Object(error) as { lineNumber?: number; column?: number };
  const line = template.split('\n')[lineNumber - 1] ?? '';
  const place = { line: lineNumber, column: column + 1 };
  const docker = dockerFormat(line, FIELD);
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
  const whole = name === undefined ? undefined : /^[^\s(){}|]+/.exec(line.slice(column))?.[0];
  const missing = whole?.includes(name ?? '') ? { ...place, name: whole } : missingParent(message, template);
  if (missing === undefined) return { ...place, found: `can't be filled in: ${message}`, remedy: NAMES };
  const { name: unknown, ...at } = missing;
  return { ...at, found: `uses "${unknown}", which does not exist`, remedy: NAMES };
}

/** `a.b.c` without `a.b` is an error of JavaScript, which has no place in the template. */
function missingParent(message: string, template: string) {
  const [, name] = /(?:reading|search for) '([^']+)'/.exec(message) ?? [];
  const lines = template.split('\n');
  for (const [index, line] of name === undefined ? [] : lines.entries()) {
    const found = [...line.matchAll(/[^\s(){}|]+/g)].find(([path]) =>
      path
        .split('.')
        .slice(1)
        .includes(name ?? ''),
    );
    if (found !== undefined) return { line: index + 1, column: found.index + 1, name: found[0] };
  }
  return undefined;
}
