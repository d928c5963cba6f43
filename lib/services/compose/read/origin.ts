import * as z from 'zod';

/** What tells a project from another one. It has no address, because that of a remote can contain a password. */
const MARKS = z.object({
  /** Its folder in the repository. Outside Git, a hash of its folder on the computer. */
  path: z.string(),
  /** Its remotes without their hosts, e.g. `team/shop`. A clone by another protocol has the same. */
  names: z.array(z.string()).optional(),
  /** Its first commits. A shallow clone knows none. */
  roots: z.array(z.string()).optional(),
  /** Only outside Git: a hash of the computer's name. */
  computer: z.string().optional(),
  /** Only in a label: the stack has not got its name from a folder. */
  isNamed: z.boolean().optional(),
});
export type OriginMarks = z.output<typeof MARKS>;

export interface ProjectOrigin {
  readonly marks: OriginMarks;
  /** Neither the command nor the files name the stack. */
  readonly isNamedByFolder: boolean;
}

/** `team/shop` for `git@example.com:team/Shop.git`. A folder of this computer says nothing about the project. */
export function repositoryName(address: string): string | undefined {
  const isRemote = /^(?!file:)[^/\\]{2,}:/i.test(address);
  return isRemote ? /[/:]((?:[\w-]+\/)?[\w.-]+?)(\.git)?\/*$/.exec(address)?.[1]?.toLowerCase() : undefined;
}

export function readMarks(text: string | undefined): OriginMarks | undefined {
  try {
    return MARKS.safeParse(JSON.parse(text ?? '')).data;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** `other`: the projects are evidently not the same. `moved`: without Git, they may be either. */
export function compareMarks(former: OriginMarks, own: OriginMarks): 'same' | 'moved' | 'other' {
  if (former.computer !== undefined || own.computer !== undefined) {
    return former.computer === own.computer && former.path !== own.path ? 'moved' : 'same';
  }
  const overlap = (before: readonly string[] = [], now: readonly string[] = []): boolean | undefined =>
    before.length === 0 || now.length === 0 ? undefined : before.some((one) => now.includes(one));
  const endings = ({ names }: OriginMarks) => names?.map((name) => name.slice(name.indexOf('/') + 1));
  // A fork has the same name. But two teams can both call their repository `app`, so the first commits count more.
  const isSame =
    overlap(former.names, own.names) || (overlap(former.roots, own.roots) ?? overlap(endings(former), endings(own)));
  return isSame === false || former.path !== own.path ? 'other' : 'same';
}

/** Adds what an earlier deployment of the same project knew, such as the first commit that a shallow clone lacks. */
export function mergeMarks(former: OriginMarks, own: OriginMarks): OriginMarks {
  if (former.computer !== undefined) return own;
  if (own.computer !== undefined) return former;
  const both = (kind: 'names' | 'roots') => [...new Set([...(own[kind] ?? []), ...(former[kind] ?? [])])].slice(0, 5);
  return { path: own.path, names: both('names'), roots: both('roots') };
}

/** E.g. `the folder docker of team/shop (first commit 4f2a9c1)`. */
export function marksInWords({ path, names: [name = 'a repository'] = [], roots: [root] = [] }: OriginMarks): string {
  const repository = root === undefined ? name : `${name} (first commit ${root.slice(0, 7)})`;
  return path === '/' ? repository : `the folder ${path.slice(1, -1)} of ${repository}`;
}
