const SOURCE_FILE = [
  'py|pyc|rb|php|[cm]?[jt]s|[jt]sx|vue|svelte|go|rs|java|kt|scala|clj|groovy|cs|exs?|pl|lua|[rR]|dart|swift|sh|bash',
  'jar|war|class|dll|so|beam|wasm|sql|prisma|html?|erb|twig|ejs|hbs|pug|j2|tmpl|tpl',
  'rake|ru|jbuilder|haml|slim|jinja2?|njk|liquid|mustache|handlebars|astro|h?eex|cshtml|razor|jsp|gohtml|graphql',
].join('|');
const MIGRATIONS = '/([Mm]igrat\\w*|changelogs?|alembic|drizzle)/';
const DATA_FOLDER = '^/\\.?(uploads?|media|attachments|storage|\\w*data|documents|photos|pictures|files|backups?)/';

const NO_CODE = [
  // Laravel compiles its templates into this folder, and does so again when they change.
  '/storage/framework/',
  '/([Ss]eed(s|ers)?|fixtures?)(/|([._-][^/]*)?\\.\\w+$)',
  '[/_.-](seeds?|dump|backup|data|demo|samples?)([._-][^/]*)?\\.sql$',
  // In a folder for data, these are documents, rows to import, or parts of a video. An `index.php` there only keeps a
  // web server from listing the folder.
  `${DATA_FOLDER}(?!.*(schema|structure)\\.sql$).*(\\.html?|\\.sql|\\d\\.ts)$`,
  `${DATA_FOLDER}(.*/)?index\\.php$`,
  '/(uploads?|media|attachments)/index\\.(php|html?)$',
].join('|');

/**
 * Regular expressions that tell whether an image has code in a folder. They are tested against a file's path from the
 * folder's own name on, such as `/db/migrate/1.rb` for `/rails/db`, and must also work in Python
 * (`templates/everswarm/session/image_code.py`). A machine recognises compiled programs by their first bytes.
 */
export const CODE_SIGNS = {
  /** Matches source code, templates and migrations. */
  code: `\\.(${SOURCE_FILE})$|${MIGRATIONS}.*\\.(xml|ya?ml|json)$`,
  /** Matches seeds, placeholders and media that are named like code. A migration is code whatever its name is. */
  noCode: `^(?!.*${MIGRATIONS}).*?(${NO_CODE})`,
  /** Matches the files that don't prove that a folder has code, but whose changes count in a folder that has code. */
  besideCode: '\\.(s?css|ya?ml|toml|ini|conf|properties|lock)$|/(package(-lock)?\\.json|requirements\\.txt)$',
  /** Matches the folders that tools fill. They are large, and change without a change of the app. */
  installed: '/(node_modules|site-packages|vendor/bundle|__pycache__|\\.git|\\.cache|tmp/cache)/',
} as const;

/**
 * Whether a file of an image proves that this folder has code.
 * @param file its path, which ends with `*` if the file is executable and has no extension
 */
export function isCodeInFolder(folder: string, file: string): boolean {
  if (!file.startsWith(`${folder}/`)) return false;
  const path = file.slice(folder.lastIndexOf('/'));
  const matches = (pattern: string): boolean => new RegExp(pattern).test(path);
  const isProgram = /\/[^./]+\*$/.test(path);
  return (isProgram || matches(CODE_SIGNS.code)) && !matches(CODE_SIGNS.noCode) && !matches(CODE_SIGNS.installed);
}
