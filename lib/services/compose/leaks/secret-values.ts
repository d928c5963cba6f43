/**
 * Decides which values are secret, and registers them with the filter (mask) that hides secrets in the command's
 * output. In doubt, a value is secret.
 */

import { PRIVATE_LABELS, RELEASE_LABEL } from '../../../base/names.ts';
import { HIDDEN, type Mask } from '../../../base/text/mask.ts';
import type { TreePath } from '../values/tree.ts';
import type { Substitution } from '../variables/variables.ts';

const SECRET_WORD = 'PASS(WORD|WD|PHRASE)?|_PWD|(^|_)(PW|PIN)|SECRET|TOKEN|KEY|SALT|CREDENTIALS?';
const MENTIONS_SECRET = new RegExp(SECRET_WORD, 'i');
const SECRET_NAME = new RegExp(`^(?!.*PUBLI[CS]).*(${SECRET_WORD})(_BASE|_HASH|_?\\d+)?$`, 'i');
const PUBLIC_NAME = new RegExp(
  '^BUCKET_|(^|_)(TAG|VERSION|RELEASE|REVISION|SHA|COMMIT|BRANCH|BUILD|IMAGE|REGISTRY|HOSTS?|HOSTNAME|DOMAIN|ADDRESS|' +
    'PORT|REGION|ENV|NAME|USER|USERNAME|DB|DATABASE|ROLE|BUCKET|DIR|FILE|PATH|HOME|TZ|LANG|LEVEL|' +
    'DATE|TIME|TIMESTAMP|REF)$|^PWD$',
  'i',
);

/**
 * How many characters a value must have to be hidden (masked) in the command's output. `named` applies to a value that
 * is known to be secret, e.g. because its variable is called `DB_PASSWORD`, and `other` to a value that is only guessed
 * to be secret.
 */
const MIN_LENGTH = { named: 6, other: 8 };
/** Values that are never masked, because ordinary messages contain these words. */
const COMMON_WORDS =
  /^(password|postgres(ql)?|mariadb|mongodb|rabbitmq|wordpress|secret|example|default|(en|dis)abled)$/i;
const WORD = /^([A-Z]?[a-z]*|[A-Z]+|v?\d{1,2})$/;
const MAX_PHRASE_LENGTH = 15;
const HOST = /^([\w.+-]+@|\*?\.)?([a-z\d-]+(\.[a-z\d-]+)*\.[a-z]{2,12}(:\d+)?|[a-z][\w-]*:\d+|localhost)$/;
const NUMBERS = /^(?!.*\d{12})v?[\d.:/*+-]*$/;
const LOCATION = /^([a-z][a-z\d+:]*:\/\/\S*|[.~]{0,2}\/[\w./-]*)$/;

/** Matches the password in a URL. The user name before it may be an e-mail address, and so contain an `@`. */
const LOGIN = /:\/\/[^\s/:]{0,200}:(\S{1,500})@/g;
const SETTING = /(?<![\w.-])([\w.-]{1,60})["']?[ \t]{0,9}[:=][ \t]{0,9}(?=(?:"([^"]+)"|'([^']+)'|([^\s"';&,]+)))/g;

export const hasSecretName = (name: string): boolean => SECRET_NAME.test(name);
export const hasPublicName = (name: string): boolean => PUBLIC_NAME.test(name) && !MENTIONS_SECRET.test(name);
/** Matches the prefixes with which Vite, Next.js and their peers mark the variables that they build into web pages. */
const BROWSER_PREFIX = /^(VITE|(NEXT_|NUXT_|EXPO_)?PUBLIC|REACT_APP|VUE_APP|GATSBY)_/;
/** Whether a variable is meant for every visitor's browser, so that even a `…_KEY` is no secret. */
export const isBrowserVariable = (name: string): boolean =>
  BROWSER_PREFIX.test(name) && !/SECRET|PASS|PRIVATE/.test(name);
/** In a connection string, `pwd` is a password. The variable `PWD` is a folder. */
const isPasswordSetting = (name: string): boolean => /^pwd$/i.test(name) || (hasSecretName(name) && /pass/i.test(name));

/** Whether a variable's value is secret. That includes a password which is too short to be masked. */
export function isSecretVariable(name: string, value: string): boolean {
  if (/^(|true|false)$/i.test(value)) return false;
  if (hasSecretName(name) || findPasswords(value).length > 0) return true;
  if (value.length < MIN_LENGTH.other || hasPublicName(name)) return false;
  if (value.length <= MAX_PHRASE_LENGTH && value.split(/[ _./-]/).every((word) => WORD.test(word))) return false;
  const isPublic = (item: string): boolean =>
    HOST.test(item) || NUMBERS.test(item) || (LOCATION.test(item) && findTokens(item).length === 0);
  return !value.split(/[\s,]+/).every(isPublic);
}

/**
 * Whether a variable holds a password, a key or a token. This is stricter than `isSecretVariable`, which in doubt also
 * hides settings such as `JAVA_OPTS=-Xmx2g`.
 */
export function isCredentialVariable(name: string, value: string): boolean {
  if (!isSecretVariable(name, value)) return false;
  if (MENTIONS_SECRET.test(name) || findPasswords(value).length > 0) return true;
  if (/^--?[a-z]/i.test(value)) return false;
  const looksRandom = (word: string) => word.length >= MIN_LENGTH.other && /\d/.test(word) && /[a-z]/i.test(word);
  return value.split(/[^a-z\d]+/i).some(looksRandom) || findTokens(value).length > 0;
}

/** Finds the passwords in a text: in URLs, and in settings such as `password=…`. */
export function findPasswords(text: string): readonly string[] {
  const settings = [...text.matchAll(SETTING)]
    .map(([, name = '', ...forms]) => ({ name, value: forms.join('') }))
    // A setting such as `key` or `token` only counts as a password if its value isn't an ordinary word, because
    // configuration files have many harmless lines such as `key: word`.
    .filter(({ name, value }) => isPasswordSetting(name) || (hasSecretName(name) && !WORD.test(value)));
  return [
    ...[...text.matchAll(LOGIN)].flatMap(([, password = '']) => [password, decodePercentEscapes(password)]),
    ...settings.map(({ value }) => value).filter((value) => !LOCATION.test(value)),
  ];
}

const decodePercentEscapes = (text: string): string =>
  text.replace(/(%[\da-f]{2})+/gi, (codes) => Buffer.from(codes.replaceAll('%', ''), 'hex').toString());

/** Finds long, random-looking words, such as the token in the URL of a webhook. */
function findTokens(text: string): readonly string[] {
  const words = text.replace(/(:\/\/|@)[a-z\d.-]+(?=[/:\s]|$)/g, ' ').match(/[\w+-]{16,}/g) ?? [];
  return words.filter((word) => /\d[a-z]/i.test(word) || /([a-z][A-Z].*){3}|\d{4}/.test(word));
}

export function maskVariable(mask: Mask, name: string, value: string): void {
  if (!isSecretVariable(name, value)) return;
  mask.spare(name);
  maskSecret(mask, value, `\${${name}}`);
}

/**
 * Registers a secret with the filter (mask) that hides secrets in the command's output. If the secret is a URL or a
 * document, its public parts, such as the host name, stay readable where they appear alone.
 */
export function maskSecret(mask: Mask, secret: string, replacement = HIDDEN): void {
  const text = secret.trim();
  const isCompound = /:\/\/|\n|^[{[<].*[>\]}]$|[=:].*[ ;].*[=:]/.test(text) || LOCATION.test(text);
  maskAllEncodings(mask, text, { shown: replacement, hasParts: !isCompound });
  maskPasswordsIn(mask, text);
  if (!isCompound) return;
  const linesOfKey = (text.match(/^[\w+/-]+=*$/gm) ?? []).filter((line) => isSecretVariable('', line));
  for (const part of [...linesOfKey, ...findTokens(text)]) mask.add(part, HIDDEN, true);
}

export function maskPasswordsIn(mask: Mask, text: string): void {
  for (const password of findPasswords(text)) maskAllEncodings(mask, password, { shown: HIDDEN, hasParts: true });
}

function maskAllEncodings(
  mask: Mask,
  text: string,
  { shown: replacement, hasParts }: { shown: string; hasParts: boolean },
): void {
  if (text.length < MIN_LENGTH.named || COMMON_WORDS.test(text)) return;
  mask.add(text, replacement, hasParts);
  // Also hides the secret in lower case, because a program that takes it for a host name prints it that way.
  if (!WORD.test(text)) mask.add(text.toLowerCase(), replacement);
  mask.add(JSON.stringify(text).slice(1, -1), replacement);
  mask.add(encodeURIComponent(text.toWellFormed()), replacement);
  mask.add(Buffer.from(text).toString('base64'), HIDDEN, true);
  // A parser may split the secret at punctuation, and quote only one piece in its error.
  for (const piece of hasParts ? text.split(/[^\p{L}\p{N}]+/u) : []) {
    if (piece.length >= MIN_LENGTH.named && !WORD.test(piece)) mask.add(piece, HIDDEN);
  }
}

/**
 * Hides the access key of a private URL in the command's output. It is secret even if the Compose file has it as plain
 * text, or its variable has a harmless name.
 */
export function maskAddressKey(mask: Mask, text: string, path: TreePath): void {
  const key = addressKeyIn(text, path);
  if (key !== undefined) maskSecret(mask, key);
}

export function addressKeyIn(text: string, path: TreePath): string | undefined {
  const item = `${PRIVATE_LABELS.key}=`;
  if (path.at(-1) === PRIVATE_LABELS.key) return text;
  return text.startsWith(item) ? text.slice(item.length) : undefined;
}

const COMMAND = /^services\/[^/]+\/(command|entrypoint|healthcheck\/test)\b/;

/**
 * Makes the output show a Compose value with its `${…}` unreplaced, if it is a command or contains a secret. That also
 * hides a secret which is too short to be found by itself.
 */
export function maskAsTyped(mask: Mask, typed: string, { text, uses, path }: Substitution & { path: TreePath }): void {
  const variables = uses.flatMap(({ name, value }) => (value === undefined ? [] : [{ name, value }]));
  for (const { name, value } of variables) maskVariable(mask, name, value);
  maskAddressKey(mask, text, path);
  // In a list of labels or variables, the `NAME=` at the start of an item stays visible.
  const key = typeof path.at(-1) === 'number' ? (/^\w[\w.-]*=/.exec(typed)?.[0] ?? '') : '';
  const result = text.slice(key.length).trim();
  if (variables.length === 0 || variables.some(({ value }) => value.trim() === result)) return;
  const isCommand = COMMAND.test(path.join('/')) || [path.at(-1), key.slice(0, -1)].includes(RELEASE_LABEL);
  const hasSecret =
    result.length >= MIN_LENGTH.other && variables.some(({ name, value }) => isSecretVariable(name, value));
  if (hasSecret || (isCommand && /\s/.test(result))) mask.add(result, typed.slice(key.length).trim());
}
