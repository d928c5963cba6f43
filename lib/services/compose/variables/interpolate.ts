import type { Mask } from '../../../base/text/mask.ts';
import { maskAddressKey, maskAsTyped } from '../leaks/secret-values.ts';
import { type CountSize, TOO_LONG } from '../limits.ts';
import { type ComposeProblems, throwProblems } from '../problems.ts';
import { mapTexts, type TreeFields, type TreePath, type TreeText } from '../values/tree.ts';
import type { Variables } from './use.ts';
import { substitute } from './variables.ts';

interface Known {
  readonly variables: Variables;
  /** Only for references without a default. */
  readonly fallbacks: Variables;
  /** Gets what the variables add. */
  readonly weigh: CountSize;
  readonly mask?: Mask | undefined;
}

/**
 * Replaces the variables of a Compose file. One without a value becomes an empty text. Each text keeps its `uses`.
 * @throws SpecError if that makes a value or the files too long
 */
export function interpolate(
  file: TreeFields,
  { variables, fallbacks, weigh, mask }: Known,
  problems: ComposeProblems,
): { readonly tree: TreeFields; readonly lacksValues: boolean } {
  let lacksValues = false;
  const plain = (value: TreeText, path: TreePath): TreeText => {
    if (mask !== undefined) maskAddressKey(mask, value.text, path);
    return value;
  };
  const tree = mapTexts(file, (value: TreeText, path: TreePath): TreeText => {
    if (!value.text.includes('$')) return plain(value, path);
    const isBuild = path[0] === 'services' && path[2] === 'build';
    const first = substitute(value.text, variables);
    lacksValues ||= first.missing.length > 0 && !isBuild;
    const result = first.missing.length > 0 ? substitute(value.text, variables, fallbacks) : first;
    const { text, missing, uses, invalid, isTooLong } = result;
    if (isTooLong) {
      problems.add(value.place, path, undefined, TOO_LONG.found, TOO_LONG.remedy);
      throwProblems(problems.all);
    }
    weigh({ characters: Math.max(0, text.length - value.text.length) }, value.place, path);
    if (mask !== undefined) maskAsTyped(mask, value.text, { ...result, path });
    const isBroken = BROKEN.some(([where, what]) => where.test(path.join('/')) && what.test(text));
    const mistakes = missing
      .filter(({ isRequired }) => isRequired || isBroken)
      .map(({ name, message }) => ({ shown: value.text, ...needs(name, message) }));
    if (invalid !== undefined) {
      const remedy = `a reference such as \${NAME} or \${NAME:-default}, and $$ for a dollar sign`;
      mistakes.push({ shown: invalid, found: 'is not a reference to a variable', remedy });
    }
    const [mistake] = mistakes;
    if (mistake === undefined) {
      return { ...value, text, plain: false, ...(uses.length > 0 && { uses }) };
    }
    if (isBuild) return { ...value, plain: false, mistake };
    const isSecret = path[0] === 'secrets' && path[2] === 'content';
    for (const { shown, found, remedy } of mistakes) {
      problems.add(value.place, path, isSecret ? undefined : shown, found, remedy);
    }
    // A mistake stands for itself. It must not cause others, e.g. an image without a name.
    return { ...value, plain: false };
  });
  return { tree, lacksValues };
}

/** Places, and what can't stand there. The variable is a better explanation than the text that is left. */
const BROKEN: readonly (readonly [RegExp, RegExp])[] = [
  [/^services\/[^/]+\/image$/, /^[/:@]|[/:@]$|\/[/:]/],
  [/^services\/[^/]+\/volumes\/\d+$/, /^:|::|:$/],
];

/** The mistake of a value that can't do without a variable. */
export function needs(name: string, message?: string): { readonly found: string; readonly remedy: string } {
  return {
    found: `needs the variable ${name}, which has no value${message === undefined ? '' : `: ${message}`}`,
    remedy: `${name}=… before the command, or a line in .env`,
  };
}
