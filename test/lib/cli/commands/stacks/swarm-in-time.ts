import type { Json } from '../../../../../lib/base/json-value.ts';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { textAt, withAny } from '../../../services/json-paths.ts';
import { CREATED_AT, planned, service, serviceSpec, write } from '../../../services/samples.ts';
import { createServicesWorld, task } from '../../services-world.ts';

/** The states of a service's task, from so many seconds after its write. */
export type Life = Readonly<Record<number, string>>;

/** The command line with a Swarm that keeps what is written, and whose tasks live as the test says. */
export async function createSwarmInTime(compose: string, lives: Record<string, Life> = {}) {
  const stored = new Map<string, { readonly spec: ServiceSpec; readonly at: number; readonly life: Life }>();
  /** What Docker makes of the files, by name. A test changes it for the next deployment. */
  const wanted = new Map([...compose.matchAll(/^ {2}(\w+):/gm)].map(([, name = '']) => [name, {} as ServiceSpec]));
  /** Each write of a service, with its second. */
  const written: (readonly [string, number])[] = [];
  const seconds = (): number => it.clock.monotonic() / 1000;
  const time = (second: number): string => new Date(Date.parse(CREATED_AT) + second * 1000).toISOString();
  /** The `UpdateStatus` of services, by name. */
  const updates = new Map<string, { State: string; Message: string }>();
  const services = () =>
    [...stored].map(([name, one]) =>
      service(name, { more: { Spec: one.spec, UpdatedAt: time(one.at), UpdateStatus: updates.get(name) } }),
    );
  const tasks = () =>
    [...stored].map(([name, { at: born, life }]) => {
      const [since = '0', state = 'preparing'] =
        Object.entries(life).findLast(([from]) => born + +from <= seconds()) ?? [];
      const desired = ['preparing', 'starting', 'running'].includes(state) ? 'running' : 'shutdown';
      const times = { createdAt: time(born), changedAt: time(born + +since) };
      const end = state === 'failed' && { exitCode: 4, container: 'c1' };
      // `lost`: its machine is silent, so Swarm no longer wants it.
      const shown = { id: `${name}${born}`, desired, ...times, ...end, isOutdated: false };
      return task(name, state === 'lost' ? 'running' : state, shown) as ReturnType<typeof task>;
    });
  /** `onState` can change the manager's answer. */
  const hooks: { onState?(second: number): object | undefined } = {};
  const it = await createServicesWorld({
    plan() {
      const writes = [...wanted].map(([name, more]) => {
        const current = stored.get(name)?.spec;
        const spec = { ...serviceSpec(name), ...more };
        const ForceUpdate = current?.TaskTemplate?.ForceUpdate ?? 0;
        return write(name, { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate } }, current);
      });
      return planned(writes, { services: services(), facts: { tasks: tasks() } });
    },
    apply({ ids, specs }) {
      for (const [name, spec] of Object.entries(specs as Record<string, ServiceSpec>)) {
        stored.set(name, { spec, at: seconds(), life: lives[name] ?? { 1: 'running' } });
        written.push([name, Math.round(seconds())]);
      }
      return { done: ids };
    },
    state: (second) => ({ services: services(), tasks: tasks(), ...hooks.onState?.(second) }),
    docker: () => ({ exitCode: 0, stdout: '2026-01-02T03:04:07Z com.docker.swarm.task.id=a no such table\n' }),
  });
  it.files.set(`${process.cwd()}/compose.yaml`, compose);
  it.files.set('compose.yaml', compose);
  return {
    ...it,
    lives,
    hooks,
    stored,
    updates,
    policyOf: (name: string) => textAt(stored.get(name)?.spec, 'TaskTemplate', 'RestartPolicy', 'Condition'),
    giveImage: (name: string, image: string) => void wanted.set(name, serviceSpec(name, { image })),
    give: (name: string, path: readonly [string, string], value: Json) =>
      void wanted.set(name, withAny(serviceSpec(name), path, value)),
    /** @returns `after`: the seconds from the first write to that of each service */
    async deploy(...words: string[]) {
      written.length = 0;
      const ended = await it.runFor(3_600_000, 'deploy', 'shop', '--yes', ...words);
      const after = Object.fromEntries(written.map(([name, second]) => [name, second - (written[0]?.[1] ?? 0)]));
      return { ...ended, after, text: [...ended.out, ...ended.notes].join('\n') };
    },
  };
}
