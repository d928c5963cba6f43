/**
 * Decides whether a service follows its tag to a newer build. A database or broker keeps its image, as under Compose,
 * because a newer build restarts it and may not open its data. Other services keep theirs with `pull_policy: missing`.
 */

import { PULL_POLICY_LABEL } from '../../../base/names.ts';
import type { TranslationResults } from '../../compose/results.ts';
import { fieldAt, textOf } from '../../compose/values/tree.ts';
import { parseImageName } from '../../docker/image-name.ts';
import { CONTAINER, imageOf, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { withoutDigest } from '../../docker/spec-parts.ts';
import { isBuiltFor } from '../../docker/stand-in.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import { asNews } from '../findings.ts';
import { runsDatabaseOrBroker } from '../inventory/database-folder.ts';
import type { PlannedService, ServiceCheck, ServiceRule } from '../rule.ts';

/**
 * Gives a service its running image back if the service doesn't follow its tag. This precedes all rules, so that no
 * machine pulls or inspects an image that will not run.
 */
export function withholdMovedImage(service: PlannedService, results: TranslationResults = {}): PlannedService {
  if (!hasTagMoved(service, results) || !keepsImage(service, results)) return service;
  return { ...service, spec: withRunningImage(service), withheldImage: imageOf(service.spec) };
}

function keepsImage({ name, spec, current = spec }: PlannedService, results: TranslationResults): boolean {
  if (results.alwaysPulled?.has(name)) return false;
  const isJob = results.order?.once.get(name)?.isAwaited === true || isScheduled(spec);
  // The running spec counts too, because the Compose files lack the disks that `deploy` has added by itself.
  if (!isJob && [spec, current].some(runsDatabaseOrBroker)) return true;
  return results.pulledIfMissing?.has(name) === true && isMarked(current) && !isLatest(spec);
}

/**
 * Earlier versions of Everswarm ignored `pull_policy: missing`, and CI may rely on that. So the line counts only for a
 * service that was created with it. The mark outlasts the line, so that one deployment can say `always`.
 */
export const markPullPolicy: ServiceRule = ({ name, spec, current }, { results }) => {
  const getsMark = current === undefined ? results.pulledIfMissing?.has(name) : isMarked(current);
  return getsMark ? { spec: withValue(spec, ['Labels', PULL_POLICY_LABEL], 'true') } : {};
};

export const explainMovedTag: ServiceCheck = (service, context) => {
  const { name, spec, current, withheldImage } = service;
  const tag = withoutDigest(imageOf(spec));
  if (withheldImage !== undefined) {
    const remedy = `To get the newer image, deploy once with \`pull_policy: always\`, or write \`image: ${withheldImage}\``;
    return [asNews(`${name} keeps its image, although ${tag} has a newer build. ${remedy}`)];
  }
  if (!hasTagMoved(service, context.results) || !context.results.pulledIfMissing?.has(name)) return [];
  const why = isLatest(spec)
    ? 'the tag latest is always pulled'
    : `${name} has followed its tag so far, and is no database`;
  const remedy = `To keep the running image, write \`image: ${imageOf(current)}\``;
  return [asNews(`${name} gets a newer build of ${tag} despite its pull_policy, because ${why}. ${remedy}`)];
};

/** Whether the registry has another image under the running tag. A build, or a digest in the files, is no such move. */
function hasTagMoved({ name, spec, current, entry }: PlannedService, { built }: TranslationResults): boolean {
  const [running, offered] = [imageOf(current), imageOf(spec)];
  if (built?.has(name) || isBuiltFor(offered, spec.Name ?? '') || textOf(fieldAt(entry, 'image'))?.includes('@'))
    return false;
  const tag = withoutDigest(offered);
  return running !== offered && offered !== tag && running.startsWith(`${tag}@`);
}

/** Docker takes a service's platforms from its image, so they stay with the image. */
function withRunningImage({ spec, current }: PlannedService): ServiceSpec {
  const withImage = withValue(spec, [...CONTAINER, 'Image'], imageOf(current));
  return withValue(withImage, ['TaskTemplate', 'Placement', 'Platforms'], current?.TaskTemplate?.Placement?.Platforms);
}

const isMarked = (spec: ServiceSpec | undefined) => spec?.Labels?.[PULL_POLICY_LABEL] !== undefined;

function isLatest(spec: ServiceSpec): boolean {
  const { tag = 'latest' } = parseImageName(imageOf(spec));
  return tag === 'latest';
}
