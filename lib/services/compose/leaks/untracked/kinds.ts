/** Decides from a file's name and its first bytes whether it is a private key, a login, a dump or a database. */

import { posix } from 'node:path';
import { decodeForSearch } from '../../../../spec/read/text-file.ts';
import { joinDatabasePatterns } from '../../../docker/programs.ts';
import { isCertificateOrKey, isDatabaseFile, isOfProgram, looksSecret } from '../../mounts/hints.ts';

/**
 * - `key`: a private key, or a store of keys.
 * - `registry`: the login of a package manager, which builds read.
 * - `credentials`: any other file that exists in order to hold a login or a token.
 * - `settings`: an app's settings, with a password among them.
 */
export type SecretKind = 'key' | 'registry' | 'credentials' | 'settings' | 'dump' | 'database';

export interface SecretVerdict {
  readonly kind: SecretKind;
  /**
   * Whether the file counts only if Git ignores it. Seed data and the passwords for development are ordinary sources,
   * also before their first commit and in a project without Git.
   */
  readonly needsIgnoring: boolean;
}

/** How many bytes of a file are searched. Keys and logins are shorter, and dumps show what they are at their start. */
export const SEARCHED_BYTES = 32_768;

const EXAMPLE_NAME = /example|sample|template|\.dist$/i;

export const isEnvFileName = (name: string): boolean => /^\.env|\.env$/.test(name) && !EXAMPLE_NAME.test(name);

const MEDIA = 'png|jpe?g|gif|webp|avif|heic|ico|svg|pdf|mp[34]|mov|webm|wav|ogg|woff2?|[ot]tf|eot';
const COMPILED = 'pyc|class|o|a|so|dll|pdb|exe|jar|war|wasm|map|mo|beam';
const NEVER_SECRET = new RegExp(`\\.(${MEDIA}|${COMPILED}|css|scss|html?|log|lock|pub|enc|gpg|age)$`, 'i');
/** Rails makes these secrets for development, and the other files are caches of Windows and of coverage.py. */
const HARMLESS = /(^|\/)(tmp\/(local|development)_secret\.txt|(eh)?thumbs\.db|\.coverage(\.[^/]*)?)$/i;
const SETTINGS_NAME = /config|settings|secret|credential|^(env|keys?|local|prod(uction)?|auth|db|database)\./i;
const SETTINGS_FORMAT = /\.(ya?ml|toml|ini|cfg|cnf|conf|properties|vars|flaskenv)$/i;

/** Whether a file is worth reading. Most untracked files are pictures or code, and there can be many of those. */
export function maySecretBeIn(path: string): boolean {
  if (NEVER_SECRET.test(path) || HARMLESS.test(path)) return false;
  return !isCode(path) || SETTINGS_NAME.test(posix.basename(path));
}

const isCode = (path: string): boolean => isOfProgram(path) && !/\.(sql|sh|bash)$/i.test(path);

const SERVER_FILE = new RegExp(`^(${joinDatabasePatterns('serverFiles')}|MANIFEST-\\d{6})$`);

/** Whether a file shows that its whole folder is a database, as `PG_VERSION` does. */
export function marksDatabaseFolder(name: string): boolean {
  return SERVER_FILE.test(name);
}

const HAS_BOM = /^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)/;

/**
 * @param path the file's path below its build context
 * @param start the file's first `SEARCHED_BYTES`
 */
export function classifySecret(path: string, start: Uint8Array): SecretVerdict | undefined {
  const bytes = Buffer.from(start.buffer, start.byteOffset, start.length).toString('latin1');
  if (!/\S/.test(bytes)) return undefined;
  const text = HAS_BOM.test(bytes) ? decodeForSearch(start) : bytes;
  const file = { path, name: posix.basename(path), bytes, text };
  if (isKey(file)) return { kind: 'key', needsIgnoring: false };
  if (isDatabase(file)) return { kind: 'database', needsIgnoring: false };
  return classifyDump(file) ?? classifyLogin(file);
}

interface FileStart {
  readonly path: string;
  readonly name: string;
  /** One character for each byte. */
  readonly bytes: string;
  readonly text: string;
}

const PEM_HEADER = /-----BEGIN [A-Z\d ]{0,20}PRIVATE KEY( BLOCK)?-----/;
/** Documents and parsers quote the header of a key, so a key in any other file must have a body. */
const PEM_WITH_BODY = new RegExp(`${PEM_HEADER.source}[^.]{1,200}?[A-Za-z\\d+/]{60}`);
const OTHER_KEY =
  /^PuTTY-User-Key-File-|AGE-SECRET-KEY-1\w{50}|<masterKey\b|^PrivateKey ?= ?\S{43}=|"PrivateKey": ?"MI/m;
/** In DER, a private key begins with its version number, and a certificate or a public key with a second sequence. */
const DER_KEY = /^30(8[12]([\da-f]{2}){1,2}|[0-7][\da-f])02010[01]/;
const KEY_NAME = /\.(key|p12|pfx|jks|keystore|kdbx|keytab)$|^id_(rsa|dsa|ecdsa|ed25519)$/i;
const PUBLIC_KEY_NAME = /trust|cacerts|public|[._-]pub\b/i;
/** `PK` begins a Keynote presentation, which also ends with `.key`. */
const NO_PRIVATE_KEY = /-----BEGIN [A-Z\d ]{0,20}(PUBLIC KEY|CERTIFICATE|PARAMETERS)|^(ssh|ecdsa)-|^PK/;

function isKey({ name, bytes, text }: FileStart): boolean {
  if (PEM_WITH_BODY.test(text) || OTHER_KEY.test(text)) return true;
  if (/"kty"\s*:/.test(text) && /"[dk]"\s*:\s*"[\w-]{20}/.test(text)) return true;
  if (/"private_key"\s*:\s*"-----BEGIN/.test(text) && !EXAMPLE_NAME.test(name)) return true;
  if (!isCertificateOrKey(name) && !KEY_NAME.test(name) && !name.endsWith('.p8')) return false;
  if (PEM_HEADER.test(text) || DER_KEY.test(Buffer.from(bytes.slice(0, 8), 'latin1').toString('hex'))) return true;
  return KEY_NAME.test(name) && !PUBLIC_KEY_NAME.test(name) && !NO_PRIVATE_KEY.test(text);
}

function isDatabase({ name, bytes }: FileStart): boolean {
  const original = name.replace(/\.(gz|xz|zst|bz2|zip|bak|old|backup)$/, '');
  return /^(SQLite format 3\0|REDIS\d{4})/.test(bytes) || isDatabaseFile(original, undefined);
}

const DUMP_FORMAT = /\.(dump|pgdump|dmp|bson|bacpac)(\.(gz|xz|zst|bz2))?$|\.sql\.(gz|xz|zst|bz2|zip|tar|tgz|7z)$/i;
const DUMP_HEADER = /^-- (PostgreSQL database (cluster )?dump|(MySQL|MariaDB) dump|phpMyAdmin SQL Dump|Adminer )/m;
const DUMP_NAME = /(dump|backup)s?(?![a-z])/i;
const ROWS = /^\s{0,9}(INSERT\s+INTO\s|COPY\s.{1,2000}\sFROM stdin)/im;
/** Rails and Laravel write their schemas with the tools for dumps, and migrations insert rows. */
const SCHEMA = /(schema|structure)\.sql$|(^|\/)(migrations?|migrate)\//i;

function classifyDump({ path, name, bytes, text }: FileStart): SecretVerdict | undefined {
  const certain = { kind: 'dump', needsIgnoring: false } as const;
  const ifIgnored = { kind: 'dump', needsIgnoring: true } as const;
  if (/^(PGDMP|TAPE\0)/.test(bytes) || DUMP_FORMAT.test(name)) return certain;
  if (SCHEMA.test(path)) return undefined;
  if (DUMP_HEADER.test(text.slice(0, 500))) return certain;
  if (/\.sql$/i.test(name) && ROWS.test(text)) return DUMP_NAME.test(path) ? certain : ifIgnored;
  if (!DUMP_NAME.test(path)) return undefined;
  if (/\.(gz|tgz|xz|zst|bz2|zip|7z|tar|archive)$/i.test(name)) return certain;
  return /\.(sql|jsonl?|csv)$/i.test(name) ? ifIgnored : undefined;
}

const OF_REGISTRY =
  /(^|\/)(\.npmrc|\.yarnrc(\.yml)?|\.?bunfig\.toml|auth\.json|nuget\.config|[._]netrc|pip\.(conf|ini)|gradle\.properties|\.bundle\/config|\.m2\/settings\.xml|\.cargo\/credentials(\.toml)?)$/i;
const OF_OTHER_TOOL =
  /(^|\/)(\.(pypirc|sentryclirc|my\.cnf|s3cfg|boto|dockercfg)|rclone\.conf|\.docker\/config\.json|\.kube\/config|[^/]*kubeconfig[^/]*)$|\.tfvars(\.json)?$/i;
/** Terraform's state has every password that Terraform has set, under any name. */
const ALWAYS_CREDENTIALS = /\.tfstate(\.[\w.]*backup)?$|^\.(pgpass|htpasswd|git-credentials|vault[_-]pass\w*(\.txt)?)$/;
const NAMED_FOR_ONE_PLACE = /(^|[._-])(prod|production|live|local)[._-]/i;

function classifyLogin(file: FileStart): SecretVerdict | undefined {
  const { path, name, text } = file;
  // Files of variables have their own rules, which know the variables that are meant for browsers.
  if (EXAMPLE_NAME.test(name) || isEnvFileName(name)) return undefined;
  if (OF_REGISTRY.test(path)) {
    return REGISTRY_LOGIN.test(text) || hasPassword(file) ? { kind: 'registry', needsIgnoring: false } : undefined;
  }
  if (isFileOfCredentials(file)) return { kind: 'credentials', needsIgnoring: false };
  const isSettings = SETTINGS_NAME.test(name) || SETTINGS_FORMAT.test(name);
  if (hasKnownToken(text)) return { kind: isSettings ? 'settings' : 'credentials', needsIgnoring: false };
  if (!isSettings || !hasPassword(file)) return undefined;
  return { kind: 'settings', needsIgnoring: !NAMED_FOR_ONE_PLACE.test(name) || name.includes('compose') };
}

/** Matches a text that is nothing but a password or a token. */
const SINGLE_WORD = /^\s*[^\s{}[\]<>]{8,500}\s*$/;

function isFileOfCredentials(file: FileStart): boolean {
  const { path, name, text } = file;
  if (ALWAYS_CREDENTIALS.test(name)) return true;
  if (OF_OTHER_TOOL.test(path)) return hasPassword(file);
  if (isCode(name) || PUBLIC_KEY_NAME.test(name)) return false;
  const isNamedForSecrets =
    looksSecret(name, new Uint8Array()) || /[_-]key(\.txt)?$|(^|\/)\.?secrets\/[^/]+$/i.test(path);
  return isNamedForSecrets && (SINGLE_WORD.test(text) || hasPassword(file));
}

/** Matches the tokens of AWS, Stripe, GitHub, GitLab, Slack, npm, OpenAI and Anthropic, which show their issuer. */
const KNOWN_TOKEN =
  /\bAKIA(?!\w{9}EXAMPLE)[A-Z\d]{16}\b(?![/%&])|\b([sr]k_live_|gh[pousr]_|github_pat_|glpat-|xox[bp]-|sk-(ant|proj)-)(?=[\w-]{0,40}\d)[\w-]{20}|\bnpm_[A-Za-z\d]{36}\b/;

export function hasKnownToken(text: string): boolean {
  return KNOWN_TOKEN.test(text);
}

/** Matches the logins of .netrc, NuGet, Maven, Bundler and Composer, which are not written as `password = …`. */
const REGISTRY_LOGIN =
  /(^|\s)password\s+[^\s$=:]|Password"\s+value="[^"%]|<password>[^<$]|^BUNDLE_\w+__(COM|ORG|IO|NET|DEV)\w*:|"(github-oauth|gitlab-token|bearer)"\s*:\s*\{\s*"/m;

const PASSWORD_NAME = 'passw(?:or)?d|pwd|[_.-]pass';
const TOKEN_NAME =
  'secret|token|[_"]auth|AuthIdent|(?:api|secret|private|access|app|auth|signing)[_-]?key(?:_base)?|client-key-data';

/** The groups are a quoted value and a bare value. A comma follows the name in PHP's `define`. */
function createAssignmentPattern(names: string, minLength: number): RegExp {
  const separator = `(?:["']?\\]?[ \\t]{0,40}(?:=>|[:=])|'[ \\t]?,(?= ?'[^']{1,200}' ?\\)))[ \\t]{0,9}`;
  const value = `(?:["']([^\\s"']{${minLength},500})["']|([^\\s"',;]{${minLength},500}))`;
  return new RegExp(`(?:${names})${separator}${value}`, 'gi');
}

/** A short value of a token is a setting, as in `id-token: write`, while people do choose short passwords. */
const ASSIGNMENTS = [createAssignmentPattern(PASSWORD_NAME, 4), createAssignmentPattern(TOKEN_NAME, 8)];
const PASSWORD_IN_URL = /:\/\/[^\s/:@]{0,99}:([^\s/@]{1,200})@/g;
/** Matches references to variables, encrypted values, paths, switches, and words that stand in for a password. */
const NO_PASSWORD =
  /^([$<%{[(*!/#]|\.\.?\/|ENC[[(]|env[.:(]|https?:\/\/|change.?(me|this|it)|your|replace|xxx|django-insecure)|^(true|false|null|none|password|secret|token|string|required|example|postgres|root|test)$/i;

function hasPassword({ name, text }: FileStart): boolean {
  const lines = text.replace(/^[ \t]*(#|;|\/\/ ).*/gm, '');
  // In code, a value without quotes is an expression, such as `process.env.TOKEN`.
  const assigned = ASSIGNMENTS.flatMap((pattern) => [...lines.matchAll(pattern)]).map(
    ([, quoted, bare]) => quoted ?? (isCode(name) ? '' : bare),
  );
  const inUrls = [...lines.matchAll(PASSWORD_IN_URL)].map(([, password]) => password);
  return [...assigned, ...inUrls].some((value) => value && !NO_PASSWORD.test(value));
}
