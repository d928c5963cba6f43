import { Lexer, type YAMLError } from 'yaml';
import { characterName, findInvisibleCharacterIndex } from './characters.ts';
import { MAX_DEPTH } from './nodes.ts';

/** The most errors to report. A text that isn't YAML causes an error for nearly every character. */
const MAX_ERRORS = 10;

/**
 * The control characters that the YAML lexer inserts between its tokens to announce what follows. They aren't in the
 * file, so they must not be counted in an offset.
 */
const LEXER_CONTROL_TOKENS = ['\u0002', '\u0018', '\u001f'];

export interface SyntaxProblem {
  /** Where the problem is in the text, in characters from 0. */
  readonly offset: number;
  readonly found: string;
  readonly remedy: string;
}

/** Says in plain words what is wrong with a text that the parser refuses. */
export function describeYamlSyntaxErrors(text: string, errors: readonly YAMLError[]): readonly SyntaxProblem[] {
  if (errors.length === 0) return [];
  // An invisible character, a Markdown code fence or a tab as indentation causes many parser errors that only follow
  // from it. So if there is such a mistake, it is the only one that is reported.
  const cause = findInvisibleCharacter(text) ?? findMarkdownFence(text) ?? findTabIndentation(text, errors);
  if (cause !== undefined) return [cause];
  const seen = new Set<number>();
  const problems: SyntaxProblem[] = [];
  for (const error of errors.slice(0, 100 * MAX_ERRORS)) {
    // The parser notices a missing closing quote only at the end of the file, so that error is shown where the last
    // quoted text begins.
    const offset = /^Missing closing/.test(error.message) ? findLastOpeningQuote(text) : error.pos[0];
    const line = findLineAt(text, offset);
    // Only the first syntax error of each line is reported, because the later errors in the line follow from it.
    if (seen.has(line.start)) continue;
    seen.add(line.start);
    problems.push(describeSyntaxError(error, { text, offset, line }));
    if (problems.length === MAX_ERRORS) break;
  }
  return problems;
}

const SCALAR_MARK = '\u001f';

/** Finds an invisible character in a value without quotes. Quoted text and blocks after `|` or `>` may have them. */
function findInvisibleCharacter(text: string): SyntaxProblem | undefined {
  let offset = 0;
  let previous = '';
  for (const token of new Lexer().lex(text)) {
    if (token === SCALAR_MARK) previous = /^[|>]/.test(previous) ? 'block' : 'plain';
    if (LEXER_CONTROL_TOKENS.includes(token)) continue;
    const index = previous === 'plain' ? findInvisibleCharacterIndex(token) : -1;
    if (index !== -1) {
      const found = `the line contains ${characterName(token.charAt(index))}, perhaps copied from a web page`;
      return { offset: offset + index, found, remedy: 'a normal space, or delete it' };
    }
    offset += token.length;
    if (!/^[ \t]+$/.test(token)) previous = token;
  }
  return undefined;
}

/** Finds a Markdown code fence, which is left over when an example is copied from a README. */
function findMarkdownFence(text: string): SyntaxProblem | undefined {
  const offset = text.search(/^(```|~~~)/m);
  if (offset === -1) return undefined;
  return { offset, found: 'the line belongs to Markdown, not to YAML', remedy: 'the file without this line' };
}

function findTabIndentation(text: string, errors: readonly YAMLError[]): SyntaxProblem | undefined {
  if (!errors.some(({ code }) => code === 'TAB_AS_INDENT')) return undefined;
  const found = 'the document is not valid YAML: Tabs are not allowed as indentation';
  return { offset: Math.max(0, text.search(/^ *\t+ *[^\s#]/m)), found, remedy: 'spaces' };
}

/** Finds the offset at which the last quoted text begins. */
function findLastOpeningQuote(text: string): number {
  let offset = 0;
  let lastQuoteOffset = 0;
  for (const token of new Lexer().lex(text)) {
    if (LEXER_CONTROL_TOKENS.includes(token)) continue;
    if (/^["']/.test(token)) lastQuoteOffset = offset;
    offset += token.length;
  }
  return lastQuoteOffset;
}

interface Line {
  readonly start: number;
  readonly text: string;
}

function findLineAt(text: string, offset: number): Line {
  const start = text.lastIndexOf('\n', offset - 1) + 1;
  const end = text.indexOf('\n', start);
  return { start, text: text.slice(start, end === -1 ? undefined : end) };
}

const QUOTES = 'quotes around the whole value';

interface Place {
  readonly text: string;
  readonly offset: number;
  readonly line: Line;
}

function describeSyntaxError(error: YAMLError, place: Place): SyntaxProblem {
  const { offset } = place;
  const invalid = (remedy: string, why = error.message.split('\n', 1)[0]): SyntaxProblem => ({
    offset,
    found: `the document is not valid YAML: ${why}`,
    remedy,
  });
  switch (error.code) {
    case 'RESOURCE_EXHAUSTION':
      return { offset, found: 'the document is nested too deeply', remedy: `at most ${MAX_DEPTH} levels` };
    case 'BAD_ALIAS':
    case 'BAD_SCALAR_START':
      return invalid(QUOTES);
    case 'TAG_RESOLVE_FAILED':
      return invalid(`${QUOTES}, if \`!\` belongs to it`);
    case 'BAD_DQ_ESCAPE':
      return invalid("single quotes, in which \\ is a normal character: '…'");
    case 'BLOCK_AS_IMPLICIT_KEY':
    case 'MULTILINE_IMPLICIT_KEY':
    case 'MISSING_CHAR':
    case 'UNEXPECTED_TOKEN':
      return describeStructureError(error, place, invalid);
    default: {
      const [, end] = /end with a (.)$/.exec(error.message) ?? [];
      return invalid(end === undefined ? 'YAML 1.2 syntax' : `\`${end}\` at its end, or quotes if it is text`);
    }
  }
}

/** Describes the parser errors that mostly come from text without quotes, or from a missing space. */
function describeStructureError(
  { message }: YAMLError,
  { offset, line: { start, text } }: Place,
  invalid: (remedy: string, why?: string) => SyntaxProblem,
): SyntaxProblem {
  const [, key, value = ''] = /^\s*(?:- +)*([\w.-]+):(?: +(.*))?$/.exec(text) ?? [];
  const colon = value.search(/:(\s|$)/);
  if (key !== undefined && !/^["'[{|>&*!#]/.test(value) && colon !== -1) {
    const problem = invalid(QUOTES, `the value of \`${key}\` contains \`: \`, which separates a key from its value`);
    return { ...problem, offset: start + text.length - value.length + colon };
  }
  const [, compact] = /^\s*(?:- +)*([A-Za-z][\w-]*):[^\s/]/.exec(text) ?? [];
  if (compact !== undefined) return invalid(`a space after \`${compact}:\``);
  if (/^Missing closing/.test(message)) return invalid('a quote at the end of the value, too');
  if (/at node end$|^Not a YAML token/.test(message) && offset > start) {
    return invalid(QUOTES, 'more text follows after the end of a value');
  }
  return invalid('YAML 1.2 syntax');
}
