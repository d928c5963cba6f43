import type { LocalFiles } from '../../../../lib/services/compose/local-files.ts';
import type { OriginMarks } from '../../../../lib/services/compose/read/origin.ts';
import type { ProjectOptions } from '../../../../lib/services/compose/read/project.ts';
import { KINDS, type Project, textOf } from './project.ts';

/** Where the files are. A colleague has a fork, and CI knows no first commit. */
export type Clone = 'own' | 'colleague' | 'shallow';

const HOMES = { own: '/home/ann', colleague: '/Users/bob/src', shallow: '/builds' };
const FOLDERS = Object.values(KINDS).flatMap(({ folders }) => folders.map((folder) => folder.slice('./'.length)));

function marksOf({ origin }: Project, clone: Clone): OriginMarks {
  const names = [clone === 'colleague' ? origin.replace(/.*\//, 'bob/') : origin];
  return { path: '/', names, roots: clone === 'shallow' ? [] : [Buffer.from(origin).toString('hex')] };
}

/** A clone of the project. Git ignores its folders with data, and the build leaves them out. */
export function laptopWith(project: Project, clone: Clone, name: string): Omit<ProjectOptions, 'stack'> {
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
  const read = async (path: string) => (files.has(path) ? Buffer.from(files.get(path) ?? '') : undefined);
  return {
    paths: [`${folder}/compose.yaml`],
    environment: { HOME: HOMES[clone] },
    read,
    inspect,
    marksOf: async () => marksOf(project, clone),
  };
}
