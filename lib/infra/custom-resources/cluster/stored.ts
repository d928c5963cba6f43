import { DeploymentError } from '../../../aws/deployment-error.ts';
import { GarbledItemError } from '../../../aws/store/errors.ts';
import type { Store, StoredState, UnreadableSpec } from '../../../aws/store/store.ts';
import type { Records } from '../../../cluster/records.ts';
import { filterUnreadable } from '../../../cluster/unreadable.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';

export interface StoredCluster extends StoredState {
  /**
   * What is wrong with the newest `swarm.yaml` in DynamoDB, or `undefined` if it can be parsed. DynamoDB also keeps
   * each version in a history. If the newest item is unreadable but its copy there is not, the field `committed` has
   * that copy.
   */
  readonly unreadable: UnreadableSpec | undefined;
}

/**
 * Reads the cluster's state from DynamoDB. It tolerates a stored `swarm.yaml` that can't be parsed, because `cdk
 * deploy` must also work when the controller doesn't.
 */
export async function loadStored(store: Pick<Store, 'load' | 'version'>): Promise<StoredCluster> {
  const unreadableSpecs: UnreadableSpec[] = [];
  const { committed, records } = await store.load((spec) => unreadableSpecs.push(spec));
  const [unreadable] = unreadableSpecs;
  const copy = unreadable?.version === undefined ? undefined : await readableVersion(store, unreadable.version);
  return { committed: committed ?? copy, records, unreadable };
}

/** The version number of the newest stored `swarm.yaml`, or 0 if there is none. @throws DeploymentError */
export function newestVersion({ committed, unreadable }: StoredCluster): number {
  if (unreadable === undefined) return committed?.version ?? 0;
  if (unreadable.version !== undefined) return unreadable.version;
  throw unreadableSpec(
    unreadable,
    "In the cluster's DynamoDB table, set `version` of the item STATE#SPEC to that of the last item SPEC#, and try again",
  );
}

/**
 * Reads a stored version of `swarm.yaml` from DynamoDB. Returns `undefined` if it is missing, or if this version of
 * Everswarm can't parse it.
 */
export async function readableVersion(
  store: Pick<Store, 'version'>,
  version: number,
): Promise<CommittedSpec | undefined> {
  try {
    return await store.version(version);
  } catch (error) {
    if (error instanceof GarbledItemError) return undefined;
    throw error;
  }
}

export function unreadableSpec({ found }: UnreadableSpec, remedy: string): DeploymentError {
  // The parser's error comes last in the message, because CloudFormation cuts long messages, and the remedy must stay.
  return new DeploymentError(
    'UnreadableSpec',
    `The cluster's stored copy of swarm.yaml is unreadable, so nothing was changed. ${remedy}. Cause: ${found}`,
  );
}

/**
 * The places for which a machine was ever launched (slots: a fixed IP address, or a group in one zone), each with its
 * group if that is known.
 */
export type LaunchedSlots = ReadonlyMap<string, { readonly group: string | undefined }>;

/**
 * Lists the fixed IP addresses and the groups' zones (slots) for which a machine was ever launched. A launch record
 * proves a launch even if it can't be parsed.
 */
export function launchedSlots(records: Records): LaunchedSlots {
  const slots = new Map<string, { readonly group: string | undefined }>(records.launches);
  for (const { id = '' } of filterUnreadable(records, 'launches')) slots.set(id, { group: /^(.+)\//.exec(id)?.[1] });
  return slots;
}
