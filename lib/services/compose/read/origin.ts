import * as z from 'zod';

/**
 * The facts that tell one project from another. They contain no URL, because a Git remote's URL can contain a password.
 */
export const MARKS = z.object({
  /** The project's folder in its repository. Outside Git, it is a hash of the folder's path on the computer. */
  path: z.string(),
  /** The Git remotes without their hosts, e.g. `team/shop`, so that clones over SSH and HTTPS are equal. */
  names: z.array(z.string()).optional(),
  /** The repository's first commits. A shallow clone knows none. */
  roots: z.array(z.string()).optional(),
  /** A hash of the computer's name. It is set only outside Git. */
  computer: z.string().optional(),
  /**
   * Whether the stack got its name from the command line or the Compose files, and not from the project's folder. It is
   * set only in the copy of these facts that a deployed service has in a label.
   */
  isNamed: z.boolean().optional(),
});
export type OriginMarks = z.output<typeof MARKS>;

export interface ProjectOrigin {
  readonly marks: OriginMarks;
  /** Whether the stack is named after its folder, because neither the command nor the files name it. */
  readonly isNamedByFolder: boolean;
}

/**
 * Returns `team/shop` for the remote `git@example.com:team/Shop.git`, and `undefined` for a remote that is a local
 * folder.
 */
export function nameOfGitRemote(address: string): string | undefined {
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

/**
 * Compares two projects. `other` means that they evidently differ. `moved` means that the folder differs, and without
 * Git they may be the same project or not.
 * Known gap: if only one of the two projects is in a Git repository, they can't be compared, and count as the same. So
 * if a stack's services were last deployed without Git, `deploy` with Git misses a renamed folder or another project.
 */
export function compareMarks(previous: OriginMarks, current: OriginMarks): 'same' | 'moved' | 'other' {
  if (previous.computer !== undefined || current.computer !== undefined) {
    return previous.computer === current.computer && previous.path !== current.path ? 'moved' : 'same';
  }
  const overlap = (before: readonly string[] = [], now: readonly string[] = []): boolean | undefined =>
    before.length === 0 || now.length === 0 ? undefined : before.some((item) => now.includes(item));
  const listRepositoryNames = ({ names }: OriginMarks) => names?.map((name) => name.slice(name.indexOf('/') + 1));
  // Two clones are the same project if they share a remote, or else a first commit. Without known commits, the
  // repository's name decides: a fork has the same name, but two teams can both call theirs `app`.
  const isSame =
    overlap(previous.names, current.names) ||
    (overlap(previous.roots, current.roots) ?? overlap(listRepositoryNames(previous), listRepositoryNames(current)));
  return isSame === false || previous.path !== current.path ? 'other' : 'same';
}

/** Adds what an earlier deployment of the same project knew, such as the first commit that a shallow clone lacks. */
export function mergeMarks(previous: OriginMarks, current: OriginMarks): OriginMarks {
  if (previous.computer !== undefined) return current;
  if (current.computer !== undefined) return previous;
  const mergeLists = (kind: 'names' | 'roots') =>
    [...new Set([...(current[kind] ?? []), ...(previous[kind] ?? [])])].slice(0, 5);
  return { path: current.path, names: mergeLists('names'), roots: mergeLists('roots') };
}

/** Describes a project for messages, e.g. `the folder docker of team/shop (first commit 4f2a9c1)`. */
export function describeProjectMarks({
  path,
  names: [name = 'a repository'] = [],
  roots: [root] = [],
}: OriginMarks): string {
  const repository = root === undefined ? name : `${name} (first commit ${root.slice(0, 7)})`;
  return path === '/' ? repository : `the folder ${path.slice(1, -1)} of ${repository}`;
}
