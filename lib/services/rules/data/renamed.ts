import { answerLine } from '../../compose/mounts/evidence/answers.ts';
import { deployedIn } from '../../compose/mounts/labels.ts';
import { below, volumeKeyOf } from '../../compose/mounts/paths.ts';
import { nameOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { guardedIn } from '../../swarm/specs/guarded.ts';
import { outlineOf, takesDiskOf, volumesOf } from '../../swarm/specs/mounts.ts';
import type { Adjustment, PlannedService, RuleContext, RuleResult } from '../adjust-specs.ts';
import { copiedBy } from '../disks/copy-steps.ts';
import { keptPaths, volumeFor } from '../unnamed/mounts.ts';
import { refusedUnlessSkipped, together } from '../verdicts.ts';
import { judgeHostName } from './before-end.ts';

/** A new service may be one that `--prune` removes, with another name. Two things depend on that name. */
export const takeOver: Adjustment = (service, around) => {
  const { spec, current } = service;
  if (current !== undefined || around.tree === undefined || copiedBy(spec) !== undefined) return {};
  return together(
    (around.pruned ?? []).flatMap((former) => {
      const name = shortName(nameOf({ Spec: former }), around.stack);
      const change = { tasks: around.evidence?.tasks.get(name) ?? [], endsTasks: true };
      const host = takesDiskOf(spec, former) ? judgeHostName({ name, current: former, spec }, change, around) : {};
      return [host, ...judgeKeptPaths(service, { name, current: former }, around)];
    }),
  );
};

/** The disks of `volumes keep` have the name of their service, and no file mentions them. */
function judgeKeptPaths(
  { name, spec }: PlannedService,
  former: { readonly name: string; readonly current: ServiceSpec },
  around: RuleContext,
): readonly RuleResult[] {
  const { stack, results, planned } = around;
  const leftOut = (results?.leftOut ?? []).flatMap(({ service, target }) => (service === name ? [target] : []));
  const roots = [...guardedIn(spec).roots, ...leftOut, ...deployedIn(spec.Labels).map(({ target }) => target)];
  const used = volumesOf(planned.map((one) => outlineOf(one.spec)));
  return keptPaths(stack, former).flatMap((path) => {
    const volume = volumeFor(stack, former.name, path);
    const isItsPath = takesDiskOf(spec, former.current) || roots.some((root) => below(root, path) !== undefined);
    if (!isItsPath || used.includes(volume)) return [];
    const [key, folder] = [shortName(volume, stack), deployedIn(spec.Labels).find(({ target }) => target === path)];
    const top = 'below the top-level `volumes`';
    const line = folder?.kind === 'files' ? `, and the line ${answerLine(folder.name, 'both')}` : '';
    return refusedUnlessSkipped(
      volume,
      around,
      {},
      {
        path: ['volumes'],
        found: `would start ${name} without ${volume}, where ${former.name} has its data of ${path}`,
        remedy:
          folder === undefined
            ? `the mount \`${key}:${path}\`, with \`${key}:\` ${top}`
            : `\`${volumeKeyOf(folder)}: { name: ${volume} }\` ${top}${line}`,
      },
    );
  });
}
