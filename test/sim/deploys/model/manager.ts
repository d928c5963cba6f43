import { z } from 'zod';
import { SERVICE_SPEC } from '../../../../lib/services/docker/service-spec.ts';
import type { SessionRequest } from '../../../../lib/services/swarm/session.ts';
import { at, listAt, textAt } from '../../../lib/services/json-paths.ts';
import { KeptReleases } from '../../../lib/services/release/kept-releases.ts';
import { specsOf } from './stack-deploy.ts';
import { MACHINES, type Service, type Swarm, WORKER } from './swarm.ts';

/** Answers a request of a session. */
export type Answer = (request: SessionRequest) => object;

const PLAN = z.object({ stack: z.string(), prune: z.boolean(), files: z.object({ 'compose.yaml': z.string() }) });
const APPLY = z.object({ ids: z.array(z.string()), specs: z.record(z.string(), SERVICE_SPEC) });

const NODES = MACHINES.map((hostname) => ({
  ...{ id: hostname, hostname, role: hostname === WORKER ? 'worker' : 'manager', labels: {}, engineLabels: {} },
  ...{ architecture: 'x86_64', isActive: true, isReady: true, cpus: 2e9, memory: 4e9 },
}));

const timeOf = (count: number): string => new Date(count * 1000).toISOString();

function listed({ id, version, spec, previous }: Service) {
  const times = { CreatedAt: timeOf(0), UpdatedAt: timeOf(version) };
  return { ID: id, Version: { Index: version }, ...times, Spec: spec, PreviousSpec: previous };
}

function tasksOf({ id: service, containers }: Service) {
  const running = { service, state: 'running', desired: 'running', isOutdated: false, createdAt: timeOf(0) };
  return containers.map(({ id, machine }) => ({ ...running, id, machine, container: id }));
}

/** `templates/programs/session.py` on the model. */
export class Manager {
  readonly #swarm: Swarm;
  readonly #releases = new KeptReleases(() => this.#swarm.next() * 1000);

  constructor(swarm: Swarm) {
    this.#swarm = swarm;
  }

  readonly answer: Answer = (request) => {
    const stack = typeof request['stack'] === 'string' ? request['stack'] : null;
    switch (request.action) {
      case 'known':
        return this.#known();
      case 'plan':
        return this.#plan(PLAN.parse(request));
      case 'apply':
        return this.#apply(APPLY.parse(request));
      case 'write':
        this.#swarm.write(SERVICE_SPEC.parse(request['spec']));
        return {};
      case 'begin':
      case 'end':
      case 'previous':
        return this.#releases.answer(request);
      case 'state':
        return this.#state(stack);
      case 'unused':
        return { removed: [] };
      default:
        throw new Error(`the model has no action ${request.action}`);
    }
  };

  /** `docker stack rm` */
  remove(stack: string): void {
    for (const { name } of this.#swarm.servicesOf(stack)) this.#swarm.services.delete(name);
    this.#releases.remove(stack);
  }

  #state(stack: string | null) {
    const services = this.#swarm.servicesOf(stack);
    return { clock: 0, services: services.map(listed), tasks: services.flatMap(tasksOf) };
  }

  #known() {
    const all = this.#swarm.servicesOf(null);
    const services = all.map(({ name, spec }) => ({
      name,
      labels: at(spec, 'Labels'),
      mounts: listAt(spec, 'TaskTemplate', 'ContainerSpec', 'Mounts'),
      constraints: listAt(spec, 'TaskTemplate', 'Placement', 'Constraints'),
    }));
    const ports = all.flatMap(({ name, spec }) =>
      listAt(spec, 'EndpointSpec', 'Ports').map((port) => {
        const [published, protocol, mode] = ['PublishedPort', 'Protocol', 'PublishMode'].map((key) => at(port, key));
        return { service: name, published, protocol, mode };
      }),
    );
    return { secrets: [], configs: [], networks: [], addressed: [], ports, services };
  }

  /** The id of a write is the name of its service. */
  #plan({ stack, prune, files }: z.output<typeof PLAN>) {
    const swarm = this.#swarm;
    const unresolved: Record<string, object> = {};
    const specs = specsOf(stack, Buffer.from(files['compose.yaml'], 'base64').toString(), (image) => {
      if (swarm.imageNamed(image) === undefined) unresolved[image] = { status: 404, message: 'manifest unknown' };
      return !image.includes('@') && unresolved[image] === undefined;
    });
    const written = specs.map((body) => {
      const id = textAt(body, 'Name') ?? '';
      const current = swarm.services.get(id);
      const path = current === undefined ? '/services/create' : `/services/${current.id}/update`;
      return { id, method: 'POST', path, body, current: current && listed(current) };
    });
    const pruned = swarm
      .servicesOf(stack)
      .filter(({ name }) => prune && !written.some(({ id }) => id === name))
      .map((one) => ({ id: one.name, method: 'DELETE', path: `/services/${one.id}`, body: {}, current: listed(one) }));
    const { services, tasks } = this.#state(stack);
    const facts = { nodes: NODES, tasks, unresolved, kept: this.#releases.of(stack) };
    const writes = [...pruned, ...written];
    return { exitCode: 0, stderr: '', engineFailed: false, writes, services, facts, known: this.#known() };
  }

  #apply({ ids, specs }: z.output<typeof APPLY>) {
    for (const id of ids) {
      const spec = specs[id];
      if (spec === undefined) this.#swarm.services.delete(id);
      else this.#swarm.write(spec);
    }
    return { done: ids };
  }
}
