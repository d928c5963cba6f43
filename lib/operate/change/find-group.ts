import { suggest } from '../../base/text/suggest.ts';
import { ownEntry } from '../../cluster/groups/groups.ts';
import type { CommittedSpec, GroupSpec, PinnedImage } from '../../spec/spec.ts';
import { OperateError } from '../errors.ts';

export interface NamedGroup {
  readonly name: string;
  readonly spec: GroupSpec;
  readonly image: PinnedImage;
}

/** Finds a group of machines in the cluster's stored `swarm.yaml` by its name. @throws OperateError `UnknownGroup` */
export function groupNamed({ spec, images }: Pick<CommittedSpec, 'spec' | 'images'>, name: string): NamedGroup {
  const group = ownEntry(spec.groups, name);
  const image = ownEntry(images, name);
  if (group !== undefined && image !== undefined) return { name, spec: group, image };
  const names = Object.keys(spec.groups).sort();
  const suggestion = suggest(name, names);
  const remedy = suggestion === undefined ? `Its groups are ${names.join(', ')}.` : `Did you mean ${suggestion}?`;
  throw new OperateError('UnknownGroup', `cluster "${spec.cluster}" has no group "${name}"`, remedy);
}
