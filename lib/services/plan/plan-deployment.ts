import { isRemark } from '../../base/text/remarks.ts';
import { loadMemory } from '../../operate/situation.ts';
import type { Bundle } from '../compose/bundle.ts';
import { wantAddresses } from '../compose/checks/address-labels.ts';
import { shortHash } from '../compose/mounts/paths.ts';
import { endingServices, NO_ORDER } from '../compose/order/start-order.ts';
import { printCompose } from '../compose/print-compose.ts';
import { readVolumeFacts } from '../disks/read-facts.ts';
import { isDue } from '../model/data-return.ts';
import type { ShownPlan } from '../model/dialogue.ts';
import type { DeployOptions } from '../model/options.ts';
import type { DeployOutcome } from '../model/outcome.ts';
import type { PlannedDeployment, PlannedIngress } from '../model/planned.ts';
import { type PlanOptions, type StackPlan, writtenServices } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import type { VolumeFacts } from '../model/volume-facts.ts';
import { hasVolumes } from '../project/check-volume-labels.ts';
import { sentBy } from '../project/judge-leaks.ts';
import { checkVersion } from '../project/secrets/check-source.ts';
import { keepIgnoredFiles } from '../project/secrets/ignored-files.ts';
import { folderOf } from '../project/secrets/local-secrets.ts';
import { sharedSecretWarnings } from '../project/secrets/other-stacks.ts';
import type { PlanAnswer } from '../swarm/answers.ts';
import { withAnyManager } from '../swarm/session.ts';
import { imageFinder } from './lookups/find-image.ts';
import { roleFinder } from './lookups/find-role.ts';
import { nextRelease } from './next-release.ts';
import { type DiskRecords, planSnapshots } from './plan-snapshots.ts';
import { planStack } from './plan-stack.ts';
import { readPast } from './record/past.ts';
import { comingRuns, planRuns } from './record/plan-runs.ts';
import { refuseDuringRestore, unfinishedRestore } from './stops.ts';

interface Surroundings extends Omit<PlanOptions, 'prune'> {
  /** `undefined` if no service wants an address. */
  readonly ingress: PlannedIngress | undefined;
  readonly records: DiskRecords;
}

/** Plans a deployment of Compose files. It changes nothing. @throws as `planStack` */
export async function plan(
  deployment: DeployContext,
  bundle: Bundle,
  { prune, skip, rerun, commit, files }: DeployOptions,
): Promise<PlannedDeployment> {
  await checkVersion(deployment, bundle);
  const options = { ...(await readSurroundings(deployment, wantsOf(bundle))), prune, skip };
  // A build can outlast the session, or its manager.
  return await withAnyManager(deployment, async () => {
    const first = await planWithWarnings(deployment, bundle, options);
    refuseDuringRestore(first.plan.before, options.volumes);
    const lacking = await keepIgnoredFiles(first.plan, { inspect: deployment.inspect, folder: folderOf(files), skip });
    const { order = NO_ORDER } = bundle.results;
    const past = await readPast(deployment, first.plan, options);
    const wishes = { past, order, skip, rerun };
    const { again, accepted, ...unknown } = await planRuns(deployment, first.plan, wishes);
    const { plan, known } =
      again.size === 0 ? first : await planWithWarnings(deployment, bundle, { ...options, again });
    const [id, ending] = [deployment.newId(), endingServices(order)];
    const kept = { needs: Object.fromEntries(order.needs), unchecked: [...order.unchecked] };
    // The past belongs to the first history, so a newer release must make the plan stale.
    const release = nextRelease(
      { ...plan.before, kept: first.plan.before.kept },
      {
        ...{ ...past.intent, id, by: deployment.operator.by, commit, sent: sentBy(bundle), mask: deployment.mask },
        ...{ changes: plan.changes, orphans: plan.orphans, order: kept },
        migrations: writtenServices(plan).flatMap(({ name }) => (ending.has(name) ? [`${plan.stack}_${name}`] : [])),
        runs: [...past.intent.runs, ...accepted, ...comingRuns(plan, id, wishes)],
        text: printCompose(bundle.tree) + JSON.stringify(kept),
        ...remarksOf(deployment, plan),
        hasNews: past.intent.hasNews || accepted.length > 0,
      },
    );
    const stopped = unfinishedRestore(plan.before);
    const warnings = [...plan.warnings, ...lacking, ...past.warnings, ...unknown.warnings];
    if (stopped) warnings.push(`${stopped.found}, so this may start newer code on older data. ${stopped.remedy}`);
    const snapshots = planSnapshots(plan, new Set([...ending, ...again.keys()]), options);
    return { ...options, bundle, known, plan: { ...plan, snapshots, warnings }, release, marks: past.marks };
  });
}

async function planWithWarnings({ session }: DeployContext, bundle: Bundle, options: PlanOptions) {
  const answers: PlanAnswer[] = [];
  const plan = await planStack(session, bundle, { ...options, onAnswer: (answer) => void answers.push(answer) });
  const known = answers.at(-1)?.known;
  const shared = known === undefined ? [] : await sharedSecretWarnings(session, { bundle, plan, known });
  return { plan: { ...plan, warnings: [...shared, ...plan.warnings] }, known };
}

/** Shows a plan. If it changes anything, this returns only when the person agrees. */
export async function ask(
  deployment: DeployContext,
  question: string,
  shown: Omit<ShownPlan, 'kind' | 'cluster' | 'region'>,
): Promise<void> {
  const { person, operator, region } = deployment;
  const last = shown.plan.before.kept.find(({ about }) => about?.files !== undefined);
  // After a failure, a remark may be its cause.
  const hasOldRemarks = last?.end === 'good' && last.about?.remarks === remarksOf(deployment, shown.plan).remarks;
  person.tell({ kind: 'plan', cluster: operator.cluster, region, ...shown, hasOldRemarks });
  if (shown.plan.changes.length > 0 || shown.stops !== undefined || isDue(shown.data)) await person.confirm(question);
}

function remarksOf({ mask }: DeployContext, { notes }: StackPlan): { readonly remarks?: string } {
  const text = notes.filter(isRemark).join('\n');
  return text === '' ? {} : { remarks: shortHash(mask?.hide(text) ?? text) };
}

/** Shows the plan of a dry run. */
export function showOnly(
  { person, operator, region }: DeployContext,
  { plan, release }: PlannedDeployment,
): DeployOutcome {
  person.tell({ kind: 'plan', cluster: operator.cluster, region, plan, release });
  if (plan.before.kept[0]?.isOpen)
    person.tell(`info: a release of ${plan.stack} has not ended, so the plan may change`);
  person.tell('This was a dry run. Nothing has changed.');
  return { kind: 'written', plan, ingress: undefined, services: [] };
}

export function wantsOf({ tree }: Bundle) {
  return { addresses: wantAddresses(tree), volumes: hasVolumes(tree) };
}

/** Reads what the plan of a stack must know about the cluster. */
export async function readSurroundings(
  { operator, prices, looks, ...access }: DeployContext,
  wants: { readonly addresses: boolean; readonly volumes: boolean },
): Promise<Surroundings> {
  const { committed, records } = await loadMemory(operator);
  const { deployment, spec } = committed;
  const isPaused = records.pause !== undefined;
  const ingress =
    wants.addresses && deployment.ingress ? { deployment: deployment.ingress, spec: spec.ingress ?? {} } : undefined;
  const secureHosts = ingress?.deployment.secureHosts;
  let facts: Promise<VolumeFacts> | undefined;
  const readVolumes = (): Promise<VolumeFacts> => {
    facts ??= readVolumeFacts(operator, prices());
    return facts;
  };
  const [balancer, volumes] = await Promise.all([
    ingress && operator.observeBalancer(ingress.deployment, []),
    wants.volumes ? readVolumes() : undefined,
  ]);
  return {
    ingress,
    balancer,
    secureHosts,
    redirects: ingress?.deployment.redirects,
    volumes,
    readVolumes,
    cluster: spec,
    records: records.disks,
    isPaused,
    findImage: imageFinder(operator),
    findRole: roleFinder(access, committed),
    look: looks.look,
    lookAhead: looks.ahead,
  };
}
