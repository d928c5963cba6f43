import assert from 'node:assert/strict';
import type { Json } from '../../../../../lib/base/json-value.ts';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import type { ContainerRunner } from '../../../../../lib/services/swarm/terminal/in-container.ts';
import { Manager } from '../../../../sim/deploys/model/manager.ts';
import { Swarm, shortNameOf } from '../../../../sim/deploys/model/swarm.ts';
import type { Program, TaskPhase } from '../../../../sim/deploys/model/task.ts';
import { withAny } from '../../../services/json-paths.ts';
import { serviceSpec } from '../../../services/samples.ts';
import { createServicesWorld } from '../../services-world.ts';

/** The phases of a service's task, from so many seconds after its write. Its container starts after one. */
export type Life = Readonly<Record<number, TaskPhase>>;

function programWith(life: Life = { 1: 'running' }): Program {
  return { phaseAt: (age) => Object.entries(life).findLast(([from]) => +from <= age + 1)?.[1] ?? 'preparing' };
}

/** The command line with the stack `shop` on the simulation's Swarm. The test says how the tasks of each write live. */
export async function createShopWorld(
  compose: string,
  lives: Record<string, Life> = {},
  examine?: ContainerRunner['examine'],
) {
  /** What Docker makes of the files, by name. A test changes it for the next deployment. */
  const wanted = new Map<string, ServiceSpec>();
  for (const [, name = ''] of compose.matchAll(/^ {2}(\w+):/gm)) wanted.set(name, serviceSpec(name));
  /** `onState` can change the manager's answers after the opening of a session. */
  const hooks: { onState?(second: number): object | undefined } = {};
  const it = await createServicesWorld(
    {
      plan(request) {
        const { facts, ...plan } = caughtUp().plan(request, [...wanted.values()]);
        return { ...plan, facts: { tasks: facts.tasks } };
      },
      apply: (request) => caughtUp().apply(request),
      state: (second, request) => ({
        ...caughtUp().state(request),
        ...(!request.isOpening && hooks.onState?.(second)),
      }),
      docker: () => ({ exitCode: 0, stdout: '2026-01-02T03:04:07Z com.docker.swarm.task.id=a no such table\n' }),
    },
    examine && { containers: { examine } },
  );
  it.files.set(`${process.cwd()}/compose.yaml`, compose);
  it.files.set('compose.yaml', compose);

  let now = it.clock.now();
  const lifeOf = new Map<ServiceSpec, Life | undefined>();
  const swarm = new Swarm(
    () => now,
    (spec) => programWith(lifeOf.get(spec)),
  );
  const manager = new Manager(swarm);
  /** Each write of a service, with its second. */
  const written: (readonly [string, number])[] = [];
  swarm.on('write', (service) => {
    lifeOf.set(service.spec, lives[shortNameOf(service)]);
    written.push([shortNameOf(service), now / 1000]);
  });
  function caughtUp(): Manager {
    while (now + 1000 <= it.clock.now()) {
      now += 1000;
      swarm.tick();
    }
    return manager;
  }

  const service = (name: string) => swarm.services.get(`shop_${name}`) ?? assert.fail(`no service ${name}`);
  return {
    ...it,
    wanted,
    lives,
    hooks,
    swarm,
    service,
    policyOf: (name: string) => service(name).spec.TaskTemplate?.RestartPolicy?.Condition,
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
