import { answerLine } from '../../compose/mounts/evidence/answers.ts';
import { deployedIn } from '../../compose/mounts/labels.ts';
import { below, volumeKeyOf } from '../../compose/mounts/paths.ts';
import { nameOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { guardedIn } from '../../swarm/specs/guarded.ts';
import { outlineOf, takesDiskOf, volumesOf } from '../../swarm/specs/mounts.ts';
import { copiedBy } from '../disks/copy-steps.ts';
import type { PlannedService, RuleContext, RuleResult, ServiceRule } from '../rule.ts';
import { keptPaths, volumeFor } from '../unnamed/mounts.ts';
import { refusedUnlessSkipped, together } from '../verdicts.ts';
import { judgeHostName } from './before-task-ends.ts';

/** A new service may be one that `--prune` removes, with another name. Two things depend on that name. */
export const takeOver: ServiceRule = (service, context) => {
  const { spec, current } = service;
  if (current !== undefined || context.tree === undefined || copiedBy(spec) !== undefined) return {};
  return together(
    context.pruned.flatMap((former) => {
      const name = shortName(nameOf({ Spec: former }), context.stack);
      const change = { tasks: context.evidence.tasks.get(name) ?? [], endsTasks: true };
      const host = takesDiskOf(spec, former) ? judgeHostName({ name, current: former, spec }, change, context) : {};
      return [host, ...judgeKeptPaths(service, { name, current: former }, context)];
    }),
  );
};

/** The disks of `volumes keep` have the name of their service, and no file mentions them. */
function judgeKeptPaths(
  { name, spec }: PlannedService,
  former: { readonly name: string; readonly current: ServiceSpec },
  context: RuleContext,
): readonly RuleResult[] {
  const { stack, results, planned } = context;
  const leftOut = (results.leftOut ?? []).flatMap(({ service, target }) => (service === name ? [target] : []));
  const roots = [...guardedIn(spec).roots, ...leftOut, ...deployedIn(spec.Labels).map(({ target }) => target)];
  const used = volumesOf(planned.map((one) => outlineOf(one.spec)));
  return keptPaths(stack, former).flatMap((path) => {
    const volume = volumeFor(stack, former.name, path);
    const isItsPath = takesDiskOf(spec, former.current) || roots.some((root) => below(root, path) !== undefined);
    if (!isItsPath || used.includes(volume)) return [];
    const key = shortName(volume, stack);
    const folder = deployedIn(spec.Labels).find(({ target }) => target === path);
    const top = 'below the top-level `volumes`';
    const line = folder?.kind === 'files' ? `, and the line ${answerLine(folder.name, 'both')}` : '';
    return refusedUnlessSkipped(
      volume,
      context,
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
