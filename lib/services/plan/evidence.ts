import type { ImageSeen } from '../compose/mounts/evidence/image.ts';
import { imageOf, nameOf, shortName } from '../docker/service-spec.ts';
import { withoutDigest } from '../docker/spec-parts.ts';
import type { PlanSource } from '../model/stack-plan.ts';
import type { PlannedService } from '../rules/adjust-specs.ts';
import { newInnerPaths } from '../rules/data/keep-disks.ts';
import { eligibleNodes } from '../rules/places.ts';
import { doubtfulVolumes } from '../rules/shared/judge-sharing.ts';
import { keptPaths } from '../rules/unnamed/mounts.ts';
import { getsImage } from '../rules/updates/check-images.ts';
import type { PlanAnswer } from '../swarm/answers.ts';
import {
  containersOf,
  type Evidence,
  imageIn,
  type Look,
  lookIntoTasks,
  type Question,
  taskQuestions,
  type WantedTasks,
} from '../swarm/look.ts';
import { isScheduled } from '../swarm/specs/job-template.ts';
import { outlineOf } from '../swarm/specs/mounts.ts';

export const NO_EVIDENCE: Evidence = { images: new Map(), tasks: new Map() };

/** So many machines are asked for an image that no registry describes. */
const MOST_MACHINES = 30;

/** What a manager has noted down. */
export interface Noted {
  readonly planned: readonly PlannedService[];
  readonly answer: PlanAnswer;
}

/** Asks first about the new images, because they tell where a running task's files would be hidden. */
export async function gatherEvidence(look: Look, source: PlanSource, noted: Noted): Promise<Evidence> {
  const { planned } = noted;
  const looked = await look(newImageQuestions(source, noted));
  const images = new Map<string, ImageSeen>();
  for (const { name, spec } of planned.filter(isChanging)) {
    const image = looked.images.get(imageOf(spec));
    if (image !== undefined) images.set(name, image);
  }
  const tasks = await lookIntoTasks(look, wantedTasks(source, noted, images));
  for (const { name } of planned.filter((service) => !getsImage(service))) {
    const image = imageIn(tasks.get(name) ?? []);
    if (image !== undefined) images.set(name, image);
  }
  return { images, tasks };
}

/** All questions of `gatherEvidence`, unless a new image declares a `VOLUME` inside a disk. */
export function likelyQuestions(source: PlanSource, noted: Noted): readonly Question[] {
  return [...newImageQuestions(source, noted), ...taskQuestions(wantedTasks(source, noted, new Map()))];
}

const isChanging = (service: PlannedService): boolean => getsImage(service) && !isScheduled(service.spec);

function wantedTasks({ stack }: PlanSource, { planned, answer }: Noted, images: Evidence['images']): WantedTasks {
  return new Map(
    answer.services.map((running) => {
      const name = shortName(nameOf(running), stack);
      const service = planned.find((one) => one.name === name);
      const tasks = answer.facts.tasks.filter((task) => task.service === running.ID);
      const more = service && { paths: newInnerPaths(service, images.get(name)), volumes: doubtfulVolumes(service) };
      return [name, { tasks, ...more }];
    }),
  );
}

function newImageQuestions(source: PlanSource, noted: Noted): readonly Question[] {
  const running = wantedTasks(source, noted, new Map());
  return noted.planned.filter(isChanging).flatMap((service, index) => {
    const [own] = containersOf(running.get(service.name)?.tasks ?? []);
    return imageQuestions(service, { source, answer: noted.answer, machine: own?.machine, index });
  });
}

/** One machine that may run the service pulls its image. Without a registry, any machine may have it. */
function imageQuestions(
  service: PlannedService,
  around: { source: PlanSource; answer: PlanAnswer; machine: string | undefined; index: number },
): readonly Question[] {
  const { stack, results } = around.source;
  const { nodes, unresolved } = around.answer.facts;
  const name = imageOf(service.spec);
  const doubtful = (results?.storage?.get(service.name)?.localData ?? []).map(({ target }) => target);
  const paths = [...new Set([...keptPaths(stack, service), ...doubtful])];
  const mounted = outlineOf(service.spec).mounts.flatMap(({ target }) => (paths.includes(target) ? [] : [target]));
  const ready = nodes.filter(({ isReady }) => isReady);
  if (Object.hasOwn(unresolved, name) || withoutDigest(name) === name) {
    return ready
      .slice(0, MOST_MACHINES)
      .map(({ hostname }) => ({ machine: hostname, image: { name, paths, mounted, pull: false } }));
  }
  const eligible = eligibleNodes(service.spec, ready);
  const machine = around.machine ?? eligible[around.index % eligible.length]?.hostname;
  return machine === undefined ? [] : [{ machine, image: { name, paths, mounted, pull: true } }];
}
