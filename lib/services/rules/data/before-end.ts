import { shortList } from '../../../base/text/few.ts';
import { printableLine } from '../../../base/text/printable.ts';
import { deployedIn } from '../../compose/mounts/labels.ts';
import { below } from '../../compose/mounts/paths.ts';
import { unnamedLine } from '../../compose/mounts/unnamed/names.ts';
import { mayBeLost } from '../../compose/mounts/unnamed/unnamed-volumes.ts';
import { containerOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { outlineOf, whySeveral } from '../../swarm/specs/mounts.ts';
import { isSharing } from '../../swarm/specs/sharing.ts';
import type { Adjusted, Change, PlannedService, Surroundings } from '../adjust-specs.ts';
import { fittingHomes, whyNoHome } from '../disks/fit.ts';
import type { Trouble } from '../disks/kinds.ts';
import { servesDisk } from '../start/disk-defaults.ts';
import { volumeFor } from '../unnamed/mounts.ts';
import { conflictWithDisk } from '../unnamed/obstacles.ts';
import { type Advice, refusedUnlessSkipped, together, warnOf } from '../verdicts.ts';
import { hostNameInUse, isGivenUp, type Risk, rescueCommand, risksInWords, risksOf } from './at-risk.ts';

/** A service that runs. `spec` is `undefined` if the deployment removes it. */
export interface Running {
  readonly name: string;
  readonly current: ServiceSpec;
  readonly spec: ServiceSpec | undefined;
}

/** Safety 31: looks before a task ends. */
export function judgeEnd(service: Running, change: Change, surroundings: Surroundings): Adjusted {
  const silent = change.tasks.flatMap(({ machine, container }) => (container ? [] : [printableLine(machine)]));
  const unseen = `${shortList([...new Set(silent)])} did not answer, so ${service.name} may lose data there`;
  return together([
    judgeRisks(service, change, surroundings),
    judgeHostName(service, change, surroundings),
    { warnings: change.endsTasks && silent.length > 0 ? [unseen] : [] },
  ]);
}

/** The data of a running service that no line or label gives up. */
function openRisks({ name, current }: Running, { tasks }: Pick<Change, 'tasks'>, around: Surroundings): Risk[] {
  const { tree, results, stack, options } = around;
  const skipped = results?.storage?.get(name)?.skipped;
  const inMemory = (results?.additions ?? []).flatMap((one) =>
    one.service === name && one.kind === 'mount' ? one.target : [],
  );
  return risksOf(current, tasks).filter((risk) => {
    const { path, file = path } = risk;
    if (inMemory.includes(path) || options.skip?.includes(volumeFor(stack, name, path))) return false;
    if (tree === undefined || skipped === undefined) return !isGivenUp(current, risk);
    return [path, file].every((target) => !mayBeLost(tree, { name, target, skipped }));
  });
}

function judgeRisks(service: Running, change: Change, surroundings: Surroundings): Adjusted {
  const { name, current, spec } = service;
  const { stack, results, tree } = surroundings;
  const sources = (results?.leftOut ?? []).filter((one) => one.service === name);
  const risks = openRisks(service, change, surroundings);
  // Compose, too, would lose the container's other files.
  const kept = risks.filter(
    ({ place, path }) => place === 'unnamed' || sources.some(({ target }) => below(target, path) !== undefined),
  );
  const told = change.endsTasks ? risks : kept;
  if (told.length === 0) return {};
  const found = `has ${risksInWords(told)}`;
  if (tree === undefined && !change.endsTasks) return {};
  const obstacle = whyNoDisk(service, { asked: change.asked, risks: told }, surroundings);
  const lines = told.map(({ path }) => unnamedLine(name, path, 'skip')).join(' and ');
  const flags = told.map(({ path }) => `--skip ${volumeFor(stack, name, path)}`).join(' ');
  const hasFile = spec !== undefined && tree !== undefined;
  // A line has no effect at a path that the files mount.
  const takesLines = hasFile && !told.some(({ path }) => isMountedAt(path, change.asked));
  const words = takesLines ? `${lines} at the top level of the file` : `\`${flags}\` to the command`;
  const consent = `If it may be lost, add ${words}`;
  const command = rescueCommand(current, told);
  if (obstacle !== undefined) {
    const save = `To save it, run \`everswarm exec ${stack}_${name} tar c ${told.map(({ path }) => path).join(' ')} > saved.tar\``;
    return { warnings: [`${name} ${found}. It can't have a disk, because ${obstacle.found}. ${save}. ${consent}`] };
  }
  if (!change.endsTasks || (tree === undefined && !surroundings.options.isByHand) || kept.length === 0) {
    return { warnings: [`${name} ${found}. To move it to a disk, run ${command}. ${consent}`] };
  }
  const remedy = `${command} first, which moves the data to a disk. ${consent}`;
  return {
    problems: [{ path: [], found: `${found}. This ${tree ? 'deployment' : 'command'} would end that task`, remedy }],
  };
}

function isMountedAt(path: string, asked: ServiceSpec): boolean {
  return [...outlineOf(asked).mounts, ...deployedIn(asked.Labels)].some(({ target }) => target === path);
}

function whyNoDisk(
  { name, current }: Running,
  { asked, risks }: { readonly asked: ServiceSpec; readonly risks: readonly Risk[] },
  surroundings: Surroundings,
): Pick<Trouble, 'found'> | undefined {
  const files = deployedIn(current.Labels).find(({ target }) => risks.some(({ path }) => path === target));
  if (files !== undefined) return { found: `${files.target} is a copy of ${files.name}` };
  const several = whySeveral(current);
  if (servesDisk(current) && (several === undefined || !isSharing(current))) return undefined;
  if (several !== undefined) return { found: `it ${several}` };
  const service: PlannedService = { name, spec: asked, current, entry: undefined };
  const others = surroundings.planned.filter((one) => one.name !== name);
  const { homes, records } = surroundings.options.volumes ?? {};
  const need = { constraints: outlineOf(current).constraints, architectures: [], disks: risks.length };
  const taken = [...(records?.values() ?? [])].map(({ home }) => home);
  const noHome = homes && fittingHomes(homes, need, taken).length === 0 ? whyNoHome(homes, need) : undefined;
  return conflictWithDisk(service, { ...surroundings, planned: others }) ?? noHome;
}

/** For a service that began without a fixed host name. */
export function hostNameInWords(name: string, { hostname, path }: { hostname: string; path: string }): Advice {
  return {
    what: `${name} files its data in ${path} under its host name, and its next task gets another one`,
    remedy: `To keep the data, deploy it with \`hostname: "${hostname}"\``,
  };
}

function judgeHostName({ name, current, spec }: Running, change: Change, surroundings: Surroundings): Adjusted {
  if (spec === undefined || !servesDisk(current) || !servesDisk(spec)) return {};
  const disks = outlineOf(current).mounts.filter(({ kind, isReadOnly }) => kind === 'disk' && !isReadOnly);
  const [before, after] = [containerOf(current).Hostname, containerOf(spec).Hostname];
  const used = hostNameInUse(
    change.tasks,
    disks.map(({ target }) => target),
  );
  const volume = disks.find(({ target }) => target === used?.path)?.volume;
  if (used === undefined || volume === undefined || after === used.hostname || (after && after === before)) return {};
  const warned = warnOf(hostNameInWords(name, used));
  if (!change.endsTasks) return warned;
  return refusedUnlessSkipped(volume, surroundings, warned, {
    path: ['hostname'],
    found: `would change, but ${name} files its data in ${used.path} under the host name ${used.hostname}`,
    remedy: `\`hostname: "${used.hostname}"\``,
  });
}
