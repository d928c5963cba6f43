import type { Bundle } from '../compose/bundle.ts';
import { FILE_LABEL } from '../compose/mounts/labels.ts';
import { fieldAt, fieldsOf, fieldsTree, textOf, textTree, withPath } from '../compose/values/tree.ts';
import { readKnown } from '../swarm/manager.ts';
import type { ManagerSession } from '../swarm/session.ts';

/** Fewer bytes travel faster than the question does. */
const WORTH_ASKING = 100 * 1024;

/**
 * What a manager needs for a plan: without the mounted files that the Swarm has already. Their names stand for their
 * contents, so they can count as external.
 * @throws SessionError, OperateError
 */
export async function withoutKnownFiles(
  session: ManagerSession,
  bundle: Pick<Bundle, 'tree' | 'cargo'>,
): Promise<Pick<Bundle, 'tree' | 'cargo'>> {
  const files = (['configs', 'secrets'] as const).flatMap((section) =>
    [...fieldsOf(fieldAt(bundle.tree, section))]
      .filter(([, entry]) => fieldAt(entry, 'labels', FILE_LABEL) !== undefined)
      .map(([key, entry]) => ({ section, key, entry, own: textOf(fieldAt(entry, 'file'))?.slice('./'.length) ?? '' })),
  );
  if (files.reduce((sum, { own }) => sum + (bundle.cargo.get(own)?.length ?? 0), 0) < WORTH_ASKING) return bundle;
  const known = await readKnown(session);
  let { tree } = bundle;
  const cargo = new Map(bundle.cargo);
  for (const { section, key, entry, own } of files) {
    const name = textOf(fieldAt(entry, 'name')) ?? '';
    if (!known[section].includes(name)) continue;
    const external = { name: textTree(name, entry.place), external: textTree('true', entry.place, true) };
    tree = withPath(tree, [section, key], fieldsTree(Object.entries(external), entry.place));
    cargo.delete(own);
  }
  return { tree, cargo };
}
