import type { ActionOf } from '../../plan/action.ts';
import type { ActionOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';
import { runScriptOn } from '../script.ts';

/** Grows the file system on a machine's state volume. The machine itself checks again whether there is room. */
export function growFileSystem(
  { instanceId }: ActionOf<'growFileSystem'>,
  context: ActContext,
): Promise<ActionOutcome> {
  return runScriptOn('disks', instanceId, { step: 'grow' }, context);
}
