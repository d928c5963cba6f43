/** Builds, and whether their images have the file with the secret. `test/e2e/build.long.test.ts` asks buildx, too. */

export const MARK = 'marked-secret-4711';

export interface Build {
  /** Without a `FROM`, it follows `FROM scratch`. */
  readonly dockerfile: string;
  readonly isIn: boolean;
  /** @default .env */
  readonly secret?: string;
  readonly files?: Readonly<Record<string, string>>;
  /** Where symbolic links lead. */
  readonly links?: Readonly<Record<string, string>>;
  /** Further fields of `build`. */
  readonly fields?: { readonly target?: string; readonly args?: string; readonly named?: string };
  /** A stage has it, but the image doesn't. `deploy` can't know what the stage makes of it. */
  readonly isInStage?: true;
}

const ALL = 'COPY . /app';
const ignoring = (lines: string, isIn: boolean, secret = '.env'): Build => ({
  ...{ dockerfile: ALL, files: { '.dockerignore': lines } },
  ...{ isIn, secret },
});
const STAGES = 'FROM scratch AS dev\nCOPY . /app\nFROM scratch AS live\nCOPY src /src';

export const BUILDS: readonly Build[] = [
  { dockerfile: ALL, isIn: true },
  { dockerfile: 'ADD --chown=1:1 --link ./ /app/', isIn: true },
  { dockerfile: 'copy [".","/app"]', isIn: true },
  { dockerfile: 'COPY ["my keys", "/keys"]', secret: 'my keys/a.env', isIn: true },
  { dockerfile: 'COPY src /src', isIn: false },
  { dockerfile: 'COPY * /app/', isIn: true },
  { dockerfile: 'COPY *.txt src /app/', isIn: false },
  { dockerfile: 'COPY .en? /app/', isIn: true },
  { dockerfile: 'COPY c*f /app/', secret: 'conf/a.env', isIn: true },
  { dockerfile: '\ufeffFROM scratch\r\nCOPY src \\\r\n# why\r\n\r\n  .env /app/\r\n', isIn: true },
  { dockerfile: '# escape=`\nFROM scratch\nCOPY src `\n .env /app/', isIn: true },
  { dockerfile: 'COPY <<EOF /a\nCOPY . .\nEOF', isIn: false },
  { dockerfile: 'ARG FROM=src\nCOPY $FROM /app', isIn: false },
  { dockerfile: 'ARG FROM=src\nCOPY $FROM /app', fields: { args: 'FROM=.' }, isIn: true },
  { dockerfile: 'ARG TARGETOS\nCOPY env/$TARGETOS /app', secret: 'env/linux/a.env', isIn: true },
  { dockerfile: STAGES, isIn: false },
  { dockerfile: STAGES, fields: { target: 'dev' }, isIn: true },
  { dockerfile: `${STAGES}\nFROM dev`, isIn: true },
  { dockerfile: `${STAGES}\nCOPY --from=dev /app /app`, isIn: true },
  { dockerfile: `${STAGES}\nCOPY --from=0 /app/src /app`, isIn: false, isInStage: true },
  { dockerfile: `${STAGES}\nCOPY --from=dev /app/*.txt /app/`, isIn: false, isInStage: true },
  { dockerfile: `${STAGES}\nCOPY --from=dev app/.e* /app/`, isIn: true },
  { dockerfile: `${STAGES}\nCOPY --from=dev /app/.env /a/b\nFROM scratch\nCOPY --from=live /a/b /`, isIn: true },
  {
    dockerfile: `${STAGES}\nCOPY --from=dev / /a\nFROM scratch\nCOPY --from=live /src /`,
    isIn: false,
    isInStage: true,
  },
  { dockerfile: 'FROM scratch AS a\nCOPY . .\nFROM scratch\nCOPY --from=a /.env /', isIn: true },
  { dockerfile: 'FROM scratch AS a\nONBUILD COPY . /app\nFROM a', isIn: true },
  { dockerfile: 'FROM busybox\nRUN --mount=type=bind,target=/s cp -r /s/src /src', isIn: false },
  { dockerfile: 'COPY --from=more . /app', fields: { named: 'more=conf' }, secret: 'conf/a.env', isIn: true },
  {
    ...{ dockerfile: 'COPY --from=more . /app', fields: { named: 'more=conf' }, secret: 'conf/a.env' },
    ...{ files: { 'conf/.dockerignore': 'a.env' }, isIn: false },
  },
  { dockerfile: 'COPY link /app/', links: { link: '.env' }, isIn: true },
  { dockerfile: 'COPY src /app/', links: { 'src/link': '../.env' }, isIn: false },
  ignoring('.env', false),
  ignoring('\ufeff/.env  \r\nother\r\n', false),
  ignoring('#.env\nenv\n.ENV', true),
  ignoring('.env', true, 'conf/.env'),
  ignoring('*.env', true, 'conf/a.env'),
  ignoring('**/*.env', false, 'conf/a.env'),
  ignoring('**.env', false, 'conf/a.env'),
  ignoring('conf/', false, 'conf/a.env'),
  ignoring('conf\n!conf/a.env', true, 'conf/a.env'),
  ignoring('*\n!src', false),
  ignoring('!.env\n.*', false),
  ignoring('.env*\n!.env', true),
  ignoring('c++ (old\n.env', false),
  ignoring('a+(1).env', false, 'a+(1).env'),
  { dockerfile: ALL, files: { '.dockerignore': '.env', 'Dockerfile.dockerignore': 'other' }, isIn: true },
  { dockerfile: ALL, files: { '.dockerignore': 'other', 'Dockerfile.dockerignore': '.env' }, isIn: false },
  { dockerfile: ALL, files: { '.dockerignore': '.env', 'Dockerfile.dockerignore': '' }, isIn: true },
  { dockerfile: ALL, files: { '.gitignore': '.env' }, isIn: true },
];

/** The files of the project. Its stack gets the secret by `env_file`. */
export function filesOf({ dockerfile, secret = '.env', files, fields = {} }: Build): Readonly<Record<string, string>> {
  const { target, args, named } = fields;
  const build = { context: '.', target, args: args && [args], additional_contexts: named && [named] };
  return {
    'compose.yaml': JSON.stringify({ services: { web: { build, env_file: [secret] } } }),
    Dockerfile: dockerfile.includes('FROM ') && !/^ARG/.test(dockerfile) ? dockerfile : `FROM scratch\n${dockerfile}`,
    'src/main.js': 'main',
    'a.txt': 'text',
    [secret]: `KEY=${MARK}`,
    ...files,
  };
}
