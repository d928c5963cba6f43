import { isDataInAnyFolder, isRebuiltFolder } from '../../compose/mounts/evidence/signs.ts';
import { nameOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { formatSkipFlags } from '../../model/skip-flags.ts';
import type { PlanFindings } from '../findings.ts';
import type { RuleContext } from '../rule.ts';
import { nameAnonymousVolume } from '../unnamed/mounts.ts';
import { describeMerge, listArrivingDisks } from './arriving-disks.ts';
import { createDisposablePathTest, describeDataRisks, risksOf } from './at-risk.ts';

/**
 * Safety 31 for `rollback --to`, which can lead to a release with a mount that the running service lacks. The files that
 * the service has written at that path would be lost. Other rollbacks only warn, because they end an outage.
 */
export function checkFilesBelowReturningDisks(context: RuleContext): PlanFindings {
  if (!context.intent.namesRelease) return [];
  const running = [...context.planned.flatMap(({ current }) => current ?? []), ...context.pruned];
  return running.flatMap((current) => objectToCoveredFiles(current, context));
}

function objectToCoveredFiles(current: ServiceSpec, { stack, planned, evidence, intent }: RuleContext): PlanFindings {
  const name = shortName(nameOf({ Spec: current }), stack);
  const consentFor = (path: string) => nameAnonymousVolume(stack, name, path);
  const disks = listArrivingDisks(current, planned);
  const arriving = disks.map(({ path }) => path);
  const tasks = (evidence.tasks.get(name) ?? []).map((task) => ({ ...task, arriving }));
  const covered = risksOf(current, tasks, createDisposablePathTest(current)).flatMap((risk) => {
    const { path, file, isDatabase } = risk;
    const disk = disks.find((one) => one.path === path);
    if (disk === undefined || file === undefined || intent.skip.includes(consentFor(path))) return [];
    return isRebuiltFolder(path) && !isDataInAnyFolder({ file, isDatabase }) ? [] : { ...risk, ...disk };
  });
  if (covered.length === 0) return [];

  // `volumes keep` is no remedy, because the release mounts its own volume, and not the one that `volumes keep` makes.
  const flags = formatSkipFlags(covered.map(({ path }) => consentFor(path)));
  const { command, effect } = describeMerge(current, covered, `repeat this command with \`${flags}\``);
  const volumes = covered.map(({ volume }) => volume).join(' and ');
  const problem = {
    path: [],
    found: `has ${describeDataRisks(covered)}. This rollback would end that task, and mount ${volumes} there`,
    remedy: `${command} first, which ${effect}. If the newer data may be lost, only add \`${flags}\` to the command`,
  };
  return [{ kind: 'coversTaskData', service: name, problem }];
}
