import * as z from 'zod';
import {
  constraintsOf,
  imageOf,
  mountsOf,
  SERVICE_SPEC,
  withValue,
} from '../../../lib/services/docker/service-spec.ts';
import type { Answers } from '../../lib/cli/services-world.ts';
import { NOTHING_KNOWN, planned } from '../../lib/services/samples.ts';
import { instanceId } from '../../support/cluster.ts';
import { specsOf } from './project.ts';
import { isLive, isOutdated, type Service, type Swarm } from './swarm.ts';

const PLAN = z.object({ stack: z.string(), prune: z.boolean(), files: z.object({ 'compose.yaml': z.string() }) });
const APPLY = z.object({ ids: z.array(z.string()), specs: z.record(z.string(), SERVICE_SPEC) });
const timeOf = (time: number): string => new Date(time).toISOString();

function listed({ ID, Spec, PreviousSpec, version, createdAt, updatedAt, update }: Service) {
  const times = { CreatedAt: timeOf(createdAt), UpdatedAt: timeOf(updatedAt) };
  const UpdateStatus = update && { State: update.State, StartedAt: timeOf(update.at) };
  return { ID, Spec, PreviousSpec, Version: { Index: version }, ...times, UpdateStatus };
}

function tasksOf(service: Service) {
  return service.tasks.map((task) => ({
    ...{ id: task.id, service: service.ID, slot: task.slot, state: task.state, image: imageOf(task.spec) },
    ...{ createdAt: timeOf(task.createdAt), changedAt: timeOf(task.changedAt), isOutdated: isOutdated(task, service) },
    ...{ desired: isLive(task) ? 'running' : 'shutdown', exitCode: task.state === 'failed' ? 1 : 0 },
    ...(task.age !== undefined && { machine: instanceId(1), container: task.id }),
  }));
}

/** `templates/programs/session.py` on the model. The id of a write has its service's name and version. */
export function answersOf(swarm: Swarm, now: () => number): Answers {
  const configs = new Set<string>();
  const servicesOf = (stack: unknown) =>
    [...swarm.services.values()].filter(({ Spec }) => !stack || Spec.Labels?.['com.docker.stack.namespace'] === stack);
  const known = () => ({
    ...NOTHING_KNOWN,
    configs: [...configs],
    services: servicesOf(null).map(({ Spec }) => ({
      ...{ name: Spec.Name, labels: Spec.Labels },
      ...{ mounts: mountsOf(Spec), constraints: constraintsOf(Spec) },
    })),
  });
  const idOf = (name: unknown): string => `${name}@${swarm.services.get(String(name))?.version ?? 0}`;
  return {
    known,
    look: () => ({ images: {}, containers: {} }),
    state: (_, { stack }) => ({
      clock: now(),
      services: servicesOf(stack).map(listed),
      tasks: servicesOf(stack).flatMap(tasksOf),
    }),
    plan(request) {
      const { stack, prune, files } = PLAN.parse(request);
      const own = servicesOf(stack);
      const written = specsOf(stack, Buffer.from(files['compose.yaml'], 'base64').toString()).map((spec) => {
        const current = swarm.services.get(spec.Name ?? '');
        const body = withValue(spec, ['TaskTemplate', 'ForceUpdate'], current?.Spec.TaskTemplate?.ForceUpdate);
        const path = current ? `/services/${current.ID}/update` : '/services/create';
        return { id: idOf(spec.Name), method: 'POST', path, body, current: current && listed(current) };
      });
      const pruned = own
        .filter(({ Spec }) => prune && !written.some(({ body }) => body.Name === Spec.Name))
        .map((one) => ({
          id: idOf(one.Spec.Name),
          method: 'DELETE',
          path: '/services/x',
          body: {},
          current: listed(one),
        }));
      const more = { services: own.map(listed), facts: { tasks: own.flatMap(tasksOf) } };
      return { ...planned([...pruned, ...written], more), known: known() };
    },
    apply(request) {
      const { ids, specs } = APPLY.parse(request);
      for (const [index, id] of ids.entries()) {
        const [[name = ''], spec] = [id.split('@'), specs[id]];
        const failed = { id, status: 500, message: 'update out of sequence' };
        if (spec === undefined) swarm.remove(name);
        else if (id === idOf(name)) swarm.write(spec);
        else return { done: ids.slice(0, index), failed };
      }
      return { done: ids };
    },
    write: ({ spec }) => void swarm.write(SERVICE_SPEC.parse(spec)),
    docker([group, verb, ...names]) {
      if (group === 'config') configs[verb === 'rm' ? 'delete' : 'add'](names[0] ?? '');
      for (const [name, { ID }] of swarm.services) if (verb === 'rm' && names.includes(ID)) swarm.remove(name);
      return { exitCode: 0 };
    },
  };
}
