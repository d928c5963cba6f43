import type { ImageRepository } from '../../../../lib/aws/ecr.ts';
import type { CliWorld } from '../../../../lib/cli/command-context.ts';
import type { LocalFiles } from '../../../../lib/services/compose/local-files.ts';
import type { OriginMarks } from '../../../../lib/services/compose/read/origin.ts';
import type { Engines } from '../model/engines.ts';
import { builtImage } from '../model/images.ts';
import { digestOf } from '../model/stack-deploy.ts';
import { KINDS, type Project, textOf } from './project.ts';

/** Where the files are. A colleague has a fork, and CI knows no first commit. */
export type Clone = 'own' | 'colleague' | 'shallow';

/** The files of a project on somebody's computer. */
export interface Checkout {
  readonly project: Project;
  readonly clone: Clone;
  /** The last part of its path. */
  readonly folder: string;
}

/** @returns `undefined` if the command doesn't ask Git */
export type MarksChange = (real: OriginMarks) => OriginMarks | undefined;

const HOMES = { own: '/home/ann', colleague: '/Users/bob/src', shallow: '/builds' };
const FOLDERS = Object.values(KINDS).flatMap(({ folders }) => folders.map((folder) => folder.slice('./'.length)));

function marksOf({ origin }: Project, clone: Clone): OriginMarks {
  const names = [clone === 'colleague' ? origin.replace(/.*\//, 'bob/') : origin];
  return { path: '/', names, roots: clone === 'shallow' ? [] : [Buffer.from(origin).toString('hex')] };
}

export const composePathOf = ({ clone, folder }: Checkout): string => `${HOMES[clone]}/${folder}/compose.yaml`;

/** A clone of the project. Git ignores its folders with data, and the build leaves them out. */
export function filesOf(
  { project, clone, folder: name }: Checkout,
  change: MarksChange = (real) => real,
): Partial<CliWorld> {
  const folder = `${HOMES[clone]}/${name}`;
  const volumes = project.sources.volumes.map((path) => `VOLUME ${path}\n`).join('');
  const tracked = {
    'compose.yaml': textOf(project),
    Dockerfile: `FROM python:3\nWORKDIR /app\nCOPY . .\n${volumes}CMD ["python", "main.py"]\n`,
    '.dockerignore': FOLDERS.join('\n'),
    'config/app.yaml': 'title: Shop',
    'main.py': `version = ${project.sources.version}`,
  };
  const ignored = clone === 'shallow' ? [] : FOLDERS.map((one) => [`${one}/local.bin`, 'rows'] as const);
  const files = new Map([...Object.entries(tracked), ...ignored].map(([path, text]) => [`${folder}/${path}`, text]));
  const inspect: LocalFiles['inspect'] = async (realPath) => {
    const inside = [...files.keys()].filter((path) => `${path}/`.startsWith(`${realPath}/`));
    if (inside.length === 0) return undefined;
    const rest = (path: string): string => path.slice(realPath.length + 1);
    const isTracked = (path: string): boolean => Object.hasOwn(tracked, path.slice(folder.length + 1));
    const git = async () => ({
      tracked: new Map(inside.filter(isTracked).map((path) => [rest(path), 'plain'] as const)),
      ignored: async () => new Set(inside.filter((path) => !isTracked(path)).map(rest)),
    });
    const text = files.get(realPath);
    const entry = { mode: 0o644, bytes: text?.length ?? 0, realPath, git };
    if (text !== undefined) return { ...entry, kind: 'file', names: [] };
    return {
      ...entry,
      kind: 'folder',
      names: [...new Set(inside.map((path) => rest(path).replace(/\/.*/, '')))].sort(),
    };
  };
  const readFile = async (path: string) => (files.has(path) ? Buffer.from(files.get(path) ?? '') : undefined);
  const marks = change(marksOf(project, clone));
  return { variables: { HOME: HOMES[clone] }, readFile, inspect, ...(marks && { marksOf: async () => marks }) };
}

export const REPOSITORY: ImageRepository = {
  uri: 'ecr.test/demo',
  ensure: async () => false,
  signIn: async () => ({ host: 'ecr.test', auth: '' }),
  has: async () => false,
  contentOf: async (digest) => digest,
};

/** A Docker that builds the sources, and pushes the image for the engines. */
export function dockerWith({ project: { sources } }: Checkout, engines: Engines): CliWorld['docker'] {
  return {
    ask: async () => ({ code: 0, output: '' }),
    async build() {
      const digest = digestOf(JSON.stringify(sources));
      engines.built.set(digest, builtImage(sources));
      return { kind: 'done', metadata: JSON.stringify({ 'containerimage.digest': digest }) };
    },
  };
}
