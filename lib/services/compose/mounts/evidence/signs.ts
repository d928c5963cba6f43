import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { DATA_FORMATS } from '../../../docker/data-formats.ts';
import { joinDatabasePatterns } from '../../../docker/programs.ts';
import { isHandWritten, isPlaceholder } from '../hints.ts';
import { CODE_SIGNS } from './code-signs.ts';

/** The names of folders whose contents programs can create again. */
const CACHES = 'te?mp|\\w*[-_]?caches?|logs?|sessions';
const PACKAGES = [
  'node_modules|bower_components|vendor|venv|site-packages|bundle|deps|npm|yarn|pnpm-store|m2|gradle|cargo',
  'next|nuxt|svelte-kit|angular',
].join('|');
const BUILT = `${PACKAGES}|dist|build|target|obj`;
const REGENERATED_FOLDERS = `${CACHES}|${BUILT}|run|git|out|bin`;
const SYSTEM_FOLDER = '^/var/lib/(apt|dpkg|rpm|nginx|php|varnish|docker)(/|$)';
const ASSETS = 'static|staticfiles|assets';

const SCRATCH = new RegExp(`/[._]*(${REGENERATED_FOLDERS}|${ASSETS})_*(/|$)|${SYSTEM_FOLDER}`);

/**
 * Guesses from its path whether a folder in a container has no data worth keeping. That is true of caches and logs, and
 * of folders such as `node_modules`, whose volume only keeps a bind mount from hiding a part of the image.
 */
export function isScratch(path: string): boolean {
  return SCRATCH.test(path);
}

/** Whether a volume at this path of a container may get files that no program can create again. */
export function mayHoldData(path: string): boolean {
  return !isScratch(path) || isForUploads(path);
}

const UPLOADS = 'uploads?|media|attachments';
const DATA_FOLDER = `/\\.?(${UPLOADS}|storage|data|userdata|appdata|documents|photos|pictures|files|backups?)(?=/)`;

const BUILD_FOLDER = `/[._]*(${BUILT}|staticfiles|turbo|vite|astro|[^/]*\\.egg-info)_*/|/(\\.git|\\.output|bin/Debug|bin/Release)/`;
const COMPILED_FILE = '\\.(pyc|pyo|class|o|beam|mo|[cm]?js|css|(js|css|ts)\\.map|d\\.ts|tsbuildinfo)$|_pb2\\w*\\.pyi?$';

/** Matches packages and compiled code. It doesn't apply in a folder for data, where people choose such names too. */
const COMPILED = [
  BUILD_FOLDER,
  COMPILED_FILE,
  '/(package-lock\\.json|pnpm-lock\\.yaml|go\\.sum|db/schema\\.rb|db/structure\\.sql)$',
  // The assets that Django, Rails and webpack generate have a hash in their names.
  `/(${ASSETS}|packs)/.*(\\.[0-9a-f]{12}\\.|-([0-9a-f]{8}|[0-9a-f]{64})\\.|\\.(gz|br)$|(manifest.*|staticfiles)\\.json$)`,
].join('|');

const CACHES_LOGS_AND_LOCKS = [
  // Matches folders for caches and logs, except `.tmp` and SQLite files in `tmp`, where Strapi and AdonisJS keep their
  // databases.
  `/(?!\\.tmp/|tmp/([^/]*\\.sqlite3?)?$)[._]*(${CACHES})_*/|/framework/views/`,
  '[._]log([._-][\\d.-]+)?(\\.gz)?$|\\.(pid|lock|te?mp|swp|cache)$',
  '/(celerybeat-schedule[^/]*|nohup\\.out|cache\\.[\\w-]+|\\.\\w*cache|\\.\\w+_history|\\.coverage)$',
].join('|');

/**
 * Matches caches, logs and locks. In a folder for uploads, only `__pycache__` matches, because Python also compiles a
 * module called `uploads`.
 */
const LITTER = `^(?!.*/(${UPLOADS})/).*?(${CACHES_LOGS_AND_LOCKS})|/__pycache__/`;

/**
 * Matches the files that an app's users have uploaded, by folders such as `uploads` or `media`. Build output doesn't
 * match, such as a bundler's `build/static/media` or a compiler's `dist/uploads/index.js`.
 */
const UPLOADED_FILE = [
  `^(?!.*(${BUILD_FOLDER}|/__pycache__/)).*/(${UPLOADS})/`,
  `^(?!.*(${COMPILED_FILE})).*/(uploads?|attachments)/`,
].join('|');

/**
 * Matches the crash dumps of Erlang, Linux, Node.js and Java. A machine recognises a plain `core` by its first bytes.
 */
const CRASH_DUMP = '/(erl_crash\\.dump|core\\.\\d+|report\\.\\d{8}\\.\\d{6}\\.[\\d.]+json)$|\\.(heapsnapshot|hprof)$';

/**
 * Regular expressions that guess from a file's path whether a container has written data that must not be lost. The
 * machines use them too, so they must also work in Python (`templates/everswarm/session/look.py`).
 * Below a mount or a `VOLUME`, each file is data unless the pattern `excused` matches it. Elsewhere, the first match
 * among these patterns decides: `scratch` (no data), `database` (data), `noise` (no data) and `folder` (data).
 */
export const SIGNS = {
  /**
   * Matches files that may be lost, such as caches, logs and compiled code. It is tested only against the path below
   * the mount, and a folder ends with a slash.
   */
  excused: `${LITTER}|^(?:(?!${DATA_FOLDER}).)*?(${COMPILED}|${CRASH_DUMP})`,
  /**
   * Matches caches, logs and locks, which may be lost. Unlike the pattern `excused`, it doesn't match compiled code. It
   * is used for a mount that lies in a folder such as `uploads` or `data`, where even a `.js` file may be a user's
   * data.
   */
  litter: LITTER,
  /** Matches crash dumps. They don't count as data, unless they are in a folder that the pattern `uploads` matches. */
  dump: CRASH_DUMP,
  uploads: `/(${UPLOADS})/`,
  /**
   * Matches uploaded files. Like databases, they count as data even if their path also looks like that of a cache or of
   * compiled code. It is tested against the whole path.
   */
  uploaded: UPLOADED_FILE,
  /**
   * Matches the paths that a machine skips when it searches a container for databases and uploads, such as
   * `node_modules`. Packages and tools bring such files of their own, which aren't the user's data.
   */
  unsearched: `/[._]*(${PACKAGES}|git)/|/(celerybeat-schedule|\\.coverage)[^/]*$`,
  /**
   * Matches the anonymous volumes that are not searched for data, such as `node_modules`, because packages bring
   * databases and `media` folders of their own.
   */
  packages: `^(?!.*${DATA_FOLDER}).*/[._]*(${PACKAGES})$|${SYSTEM_FOLDER}`,
  /** Matches the files in which databases note the version of their data. */
  version: `/(${DATA_FORMATS.map(({ file }) => file).join('|')})$`,
  /**
   * Matches folders and files that never count as data, such as caches and system folders. A folder named `.tmp` is not
   * matched, because Strapi keeps its database there.
   */
  scratch: [
    `/(?!\\.tmp(/|$))[._]*(${REGENERATED_FOLDERS})_*(/|$)`,
    SYSTEM_FOLDER,
    '^/(etc|usr/(local/)?(lib|include))(/|$)',
    '/nssdb(/|$)',
    '/(celerybeat-schedule[^/]*|\\.coverage[^/]*|Thumbs\\.db|[^/]*cache[^/]*\\.\\w+)$',
  ].join('|'),
  database: `\\.${joinDatabasePatterns('extensions')}$|/${joinDatabasePatterns('files', 'serverFiles')}$`,
  /**
   * Matches logs, locks, source code and compiled code, which don't count as data even in a folder such as `storage`.
   */
  noise: [
    '[._]log([._-][\\w.-]+)?$|\\.(pid|lock|sock|te?mp|swp|out|err|tsbuildinfo|map)$|/\\.[^/]*$|/\\.tmp/',
    '\\.(pyc|pyo|class|jar|o|so|beam|mo|php|py|rb|sh|[cm]?js|s?css|conf|ini)$',
    `/(${ASSETS})/(?!(.*/)?uploads?/)`,
    `^(?!.*/(${UPLOADS})/).*(${CRASH_DUMP})`,
  ].join('|'),
  /** Matches a path that lies in a folder whose name suggests data, such as `uploads`, `storage` or `backups`. */
  folder: DATA_FOLDER,
  ...CODE_SIGNS,
} as const;

const matchesPattern = (sign: keyof typeof SIGNS, path: string): boolean => new RegExp(SIGNS[sign]).test(path);

/** Whether the path of a file says that it is a database, or else that it lies in a folder for data. */
export function classifyDataPath(path: string): 'database' | 'file' | undefined {
  if (matchesPattern('scratch', path) || isPlaceholder(path)) return undefined;
  if (matchesPattern('database', path)) return 'database';
  return !matchesPattern('noise', path) && matchesPattern('folder', path) ? 'file' : undefined;
}

/**
 * Whether a file is data although its folder is named for logs, caches or temporary files. `deploy` uses this one test
 * for both the local files and those of a running container, so that the two checks agree.
 * @param file the file's path in the container
 */
export function isDataInAnyFolder({
  file,
  isDatabase,
}: {
  readonly file: string;
  readonly isDatabase: boolean;
}): boolean {
  return isDatabase || matchesPattern('uploaded', file);
}

/**
 * Returns when a program creates the contents of a folder again: `always`, at each `start`, or `undefined` for never.
 */
export function remadeWhen(path: string): 'always' | 'start' | undefined {
  if (new RegExp(`^/var/(cache|log|run)/|^/run/|/[._]*(${CACHES}|run)_*$`).test(path)) return 'always';
  return new RegExp(`/(${ASSETS})$`).test(path) ? 'start' : undefined;
}

/** Whether a folder is named for installed packages, such as `node_modules`. */
export function isForPackages(folder: string): boolean {
  return matchesPattern('packages', folder);
}

/**
 * Whether a path ends in a folder that a build or a start fills again: one for packages, or Django's `staticfiles`.
 * Inside a folder for data, a name such as `vendor` may be a user's choice, so only unmistakable names count there.
 */
export function isRebuiltFolder(path: string): boolean {
  const folder = path.replace(/\/+$/, '');
  if (/\/(staticfiles|node_modules|bower_components|site-packages|\.?venv)$/.test(folder)) return true;
  return isForPackages(folder) && !new RegExp(SYSTEM_FOLDER).test(folder);
}

/** Whether a folder is named for what an application's users send to it. */
export function isForUploads(folder: string): boolean {
  return new RegExp(`^(${UPLOADS})$`).test(posix.basename(folder));
}

/** Whether a file of an image is code. @param file its path, which ends with `*` if the file is executable */
export function isCode(file: string): boolean {
  return isHandWritten(file) || /\*$|\.(jar|dll|prisma)$/.test(file);
}

/** Hashes one file in the same way as `digest_of` in `templates/everswarm/session/layers.py`. */
export function hashFileContent(content: Uint8Array): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 16);
}
