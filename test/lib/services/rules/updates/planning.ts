import type { Json } from '../../../../../lib/base/json-value.ts';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import type { StackPlan } from '../../../../../lib/services/model/stack-plan.ts';
import { planStack } from '../../../../../lib/services/plan/plan-stack.ts';
import type { NodeFacts } from '../../../../../lib/services/swarm/answers.ts';
import type { ManagerSession } from '../../../../../lib/services/swarm/session.ts';
import { SpecError } from '../../../../../lib/spec/error.ts';
import { withAny } from '../../json-paths.ts';
import type { InputChoices } from '../../plan-input.ts';
import { inputWith } from '../../plan-input.ts';
import { bundleOf, NOTHING_KNOWN, planned, service, serviceSpec, write } from '../../samples.ts';

export const GIB = 2 ** 30;

/** A ready ARM worker with 2 GiB. */
export function node(number: number, more: Partial<NodeFacts> = {}): NodeFacts {
  const names = { id: `node${number}`, hostname: `i-0000000${number}`, role: 'worker', labels: {}, engineLabels: {} };
  return { ...names, architecture: 'aarch64', isActive: true, isReady: true, cpus: 2e9, memory: 2 * GIB, ...more };
}

/** The spec of `web`, with values at paths such as `UpdateConfig.Order`. `Container` stands for its container's spec. */
export function web(values: Readonly<Record<string, Json>> = {}, base: ServiceSpec = serviceSpec('web')): ServiceSpec {
  return Object.entries(values).reduce(
    (spec, [path, value]) => withAny(spec, path.replace(/^Container/, 'TaskTemplate.ContainerSpec').split('.'), value),
    base,
  );
}

/** A task of `web`. */
export function task(state: string, more: { readonly isOutdated?: boolean; readonly desired?: string } = {}) {
  const desired = ['failed', 'rejected', 'complete', 'shutdown'].includes(state) ? 'shutdown' : 'running';
  return { service: 'id-web', state, desired, isOutdated: false, ...more };
}

export interface Swarm {
  /** The spec that `web` has now. */
  readonly current?: ServiceSpec;
  /** The state of its last update. */
  readonly update?: string;
  readonly facts?: object;
  readonly known?: object;
  /** Why the engine would refuse `web`. */
  readonly refusal?: string;
  readonly otherWrites?: readonly object[];
  readonly stderr?: string;
  readonly options?: InputChoices;
  readonly compose?: string;
}

/** Plans a deployment in which Docker makes this spec of `web`. */
export async function planWeb(spec: ServiceSpec, swarm: Swarm = {}): Promise<StackPlan> {
  const { current, update, refusal, otherWrites = [], stderr = '' } = swarm;
  const more = { Spec: current, UpdateStatus: { State: update } };
  const answer = {
    ...planned([{ ...write('web', spec, current), refusal }, ...otherWrites], { stderr }),
    services: current === undefined ? [] : [service('web', { more })],
    known: { ...NOTHING_KNOWN, ...swarm.known },
    facts: { nodes: [node(1), node(2)], ...swarm.facts },
  };
  const session: ManagerSession = { ask: async (_, schema) => schema.parse(answer), reconnect: async () => {} };
  const bundle = await bundleOf(
    swarm.compose ?? 'services:\n  web:\n    image: nginx:1\n    environment: [HOST=web]\n',
  );
  return await planStack(session, bundle, inputWith(swarm.options));
}

/** The problems that end such a plan, as `<line> <path>: <found>. Use <remedy>`; none if it is accepted. */
export async function problemsOf(spec: ServiceSpec, swarm: Swarm = {}): Promise<readonly string[]> {
  try {
    await planWeb(spec, swarm);
    return [];
  } catch (error) {
    if (!(error instanceof SpecError)) throw error;
    return error.problems.map(
      ({ position, path, found, remedy }) => `${position?.line} ${path}: ${found}. Use ${remedy}`,
    );
  }
}
