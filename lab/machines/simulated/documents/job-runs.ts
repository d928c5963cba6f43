import { JOB_LABELS, RUN_LABEL } from '../../../../lib/base/names.ts';
import { createAliveCheck } from '../machine.ts';
import { answers, read, write } from '../swarm/client.ts';
import type { Engine } from '../swarm/engine.ts';
import { SwarmError } from '../swarm/errors.ts';
import { without } from '../swarm/log.ts';
import { createService, type ServiceOptions, updateService } from '../swarm/services.ts';
import { done, EXIT, failed, failureOf, type Outcome, type Script } from './document.ts';
import { runsOf, templatesOf } from './jobs.ts';

/** Milliseconds that one request to the engine may take. */
const REQUEST = 6_000;
/** Milliseconds in which the script repeats the creation of a service. */
const ELECTION = 40_000;
/** Milliseconds after which the script reports a run that it has given up. */
const SETTLED = 30_000;

type Step = (script: Script, engine: Engine, items: readonly (readonly string[])[]) => Promise<void>;

const STEPS: Readonly<Record<string, Step>> = { start, stop, cancel: change, remove: change };

/** `job-runs`. It takes no lock, so that no repair waits for it. */
export async function jobRuns(script: Script): Promise<Outcome> {
  const { world, machine, parameter } = script;
  if (Math.floor((world.clock.now() + machine.clockSkew) / 1000) > Number(parameter('expires'))) {
    return failed(EXIT.tooLate, `the command expired at ${parameter('expires')}`);
  }
  const { engine } = machine;
  const step = STEPS[parameter('step')];
  if (step === undefined) return failed(EXIT.other, `there is no step "${parameter('step')}"`);
  if (engine === undefined || !answers(engine)) return failed(EXIT.other, 'the engine does not answer');
  const items = parameter('runs')
    .split(',')
    .map((item) => item.split(':'));
  try {
    await step(script, engine, items);
    const isAbandoned = (name = '') => (machine.abandonedRuns.get(name) ?? Infinity) < world.clock.now() - SETTLED;
    const abandoned = step === start ? items.filter(([name]) => isAbandoned(name)) : [];
    return done(parameter('step'), abandoned.map(([name]) => `abandoned ${name}\n`).join(''));
  } catch (error) {
    return failureOf(error);
  }
}

async function start(...[script, engine, items]: Parameters<Step>): Promise<void> {
  const { world, machine } = script;
  const { state } = await read(world, engine, REQUEST);
  const runs = runsOf(state);
  for (const [name = '', seconds, job = ''] of items) {
    const template = templatesOf(state).find((one) => one.name === job && one.replicas === 0);
    const isInTheWay = ({ run, phase }: (typeof runs)[number]) => phase !== 'over' || run >= name;
    if (template === undefined || runs.some((run) => run.job === job && isInTheWay(run))) continue;
    if (machine.triedRuns.has(name)) continue;
    machine.triedRuns.add(name);
    const { work, grace, memoryMiB, cpus, nodeLabels } = template;
    const labels = { [RUN_LABEL]: job, [JOB_LABELS.timeout]: `${seconds}s` };
    await create(script, engine, {
      name,
      replicas: 1,
      restart: 'none',
      labels,
      work,
      grace,
      memoryMiB,
      cpus,
      nodeLabels,
    });
  }
}

/** Swarm refuses a name twice, so a repetition is safe. */
async function create({ world, machine }: Script, engine: Engine, run: ServiceOptions): Promise<void> {
  const alive = createAliveCheck(machine);
  const deadline = world.clock.monotonic() + ELECTION;
  for (;;) {
    try {
      await createService(world, engine, run);
      return;
    } catch (error) {
      if (error instanceof SwarmError && error.code === 'Refused') return;
      if (!alive()) throw error;
      if (world.clock.monotonic() > deadline) {
        machine.abandonedRuns.set(run.name, world.clock.now());
        throw error;
      }
    }
    await world.clock.sleep(1_000);
  }
}

/** `docker stop`, without waiting for the end. */
async function stop(...[{ world }, engine, items]: Parameters<Step>): Promise<void> {
  for (const { service, taskId } of world.executions.values()) {
    if (!engine.containers.has(taskId) || items.every(([name]) => name !== service.name)) continue;
    world.timers.after(service.grace ?? world.draw(world.timings.stopTask), () => {
      engine.containers.delete(taskId);
      world.settle();
    });
  }
}

async function change(...[{ world, parameter }, engine, items]: Parameters<Step>): Promise<void> {
  const { state } = await read(world, engine, REQUEST);
  for (const { id, name, labels } of state.services.values()) {
    if (!(RUN_LABEL in labels) || items.every(([wanted]) => wanted !== name)) continue;
    if (parameter('step') === 'cancel') await updateService(world, engine, id, () => ({ replicas: 0 }));
    else
      await write(world, engine, `remove ${name}`, (before) => ({ ...before, services: without(before.services, id) }));
  }
}
