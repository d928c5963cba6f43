import type { CreateSnapshotCommandInput } from '@aws-sdk/client-ec2';
import type { Clock } from '../../../lib/base/clock.ts';
import type { CliWorld } from '../../../lib/cli/command-context.ts';
import type { DiskOrder } from '../../../lib/cluster/disks/records.ts';
import type { Operator } from '../../../lib/operate/operator.ts';
import { mountsOf, type ServiceSpec, withValue } from '../../../lib/services/docker/service-spec.ts';
import type { ContainerRunner } from '../../../lib/services/swarm/terminal/in-container.ts';
import { createServicesWorld } from '../../lib/cli/services-world.ts';
import { wishing } from '../../lib/controller/plan/disks/with-disk.ts';
import { fakeEc2 } from '../../support/fake-aws.ts';
import { Disks } from './disks.ts';
import { answersOf } from './manager.ts';
import { isLive, Swarm } from './swarm.ts';

/** A version of the command line. */
export type Product = (world: CliWorld, words: readonly string[]) => Promise<number>;

export interface Fault {
  /** `stalled`: no task makes progress until the command's time is over. */
  readonly kind: 'killed' | 'stalled' | 'interrupted';
  /** After this write of the command; the first is 1. */
  readonly after: number;
}

/** A command that a person has typed. */
export interface Command {
  readonly words: readonly string[];
  readonly compose: string;
  readonly fault: Fault | undefined;
  readonly lines: string[];
  /** Its releases, each with the specs that ran when it began. The second one is that of `--rollback`. */
  readonly releases: { readonly number: number; readonly before: readonly ServiceSpec[] }[];
  writes: number;
  exit?: number | 'killed';
}

/** Longer than the `--timeout` of a stalled command. */
const STALL_MS = 40_000;
const LEASE_MS = 45_000;
const never = () => new Promise<never>(() => {});

export type World = Awaited<ReturnType<typeof createWorld>>;

/** The real command line, with its sessions and its table, before a model of the Swarm and of EC2. */
export async function createWorld() {
  const disks = new Disks();
  const now = (): number => base.clock.now();
  const swarm = new Swarm(now, disks);
  const base = await createServicesWorld(answersOf(swarm, now), { cluster: wishing() });
  /** `writer`: the command whose request the manager is carrying out. */
  const hooks: { writer?: Command | undefined; onSwitch?(order: DiskOrder): void; onBegin?(command: Command): void } =
    {};
  const renewedAt = new Map<unknown, number>();
  base.releases.isBusy = (stack, open) => {
    const names: unknown[] = JSON.parse(open?.Labels['everswarm.kept.about'] ?? '{}').migrations ?? [];
    const migrates = swarm
      .working()
      .some(({ spec }) => spec.Labels?.['everswarm.once'] === stack || names.includes(spec.Name));
    if (migrates) renewedAt.set(open?.Name, now());
    return migrates || (open !== undefined && now() - (renewedAt.get(open.Name) ?? Date.parse(open.at)) < LEASE_MS);
  };
  const onSwitch = (order: DiskOrder): void => {
    for (const task of swarm.working()) if (mountsOf(task.spec)[0]?.Source === order.volume) swarm.stop(task);
    hooks.onSwitch?.(order);
  };

  /** Lets time pass, at most these seconds. */
  async function pass(seconds: number, isDone = () => false): Promise<void> {
    for (let left = seconds; left > 0 && !isDone(); left--) {
      await base.clock.advance(1000);
      base.cluster.now = now();
      await disks.tick(base, onSwitch);
      swarm.tick();
    }
  }

  /** The computer of the person who types a command. */
  function computerOf(command: Command): CliWorld {
    const interruption = new AbortController();
    const isDead = (): boolean => command.exit === 'killed';
    const alive = async <T>(work: () => Promise<T>): Promise<T> => {
      const result = await (isDead() ? never() : work());
      return isDead() ? never() : result;
    };
    const wrote = (): void => {
      if (++command.writes !== command.fault?.after) return;
      if (command.fault.kind === 'killed') command.exit = 'killed';
      else if (command.fault.kind === 'stalled') swarm.stalledUntil = now() + STALL_MS;
      else interruption.abort();
    };
    const clock: Clock = { ...base.clock, sleep: (time, signal) => alive(() => base.clock.sleep(time, signal)) };
    const run: Operator['run'] = async (request) => {
      if (request.document !== 'session') return base.operator.run(request);
      await clock.sleep(request.parameters['step'] === 'run' ? 1000 : 0);
      const [[newest], before] = [base.releases.of(null), [...swarm.services.values()].map(({ Spec }) => Spec)];
      hooks.writer = command;
      const answer = base.managers.run(request);
      hooks.writer = undefined;
      const [begun] = base.releases.of(null);
      if (begun !== newest) {
        command.releases.push({ number: Number(begun?.Name.split('-').at(-1)), before });
        hooks.onBegin?.(command);
      }
      for (const { action, turn, words } of base.managers.requests.splice(0)) {
        renewedAt.set(Object(turn).name, now());
        if (['begin', 'apply', 'write', 'end'].includes(action) || /^\w+,(rm|create)/.test(String(words))) wrote();
      }
      return alive(() => answer);
    };
    const ec2 = fakeEc2((name, input) => {
      if (name !== 'CreateSnapshotCommand') return { $metadata: {}, Snapshots: disks.snapshots };
      wrote();
      return { $metadata: {}, SnapshotId: disks.snapshot(input as CreateSnapshotCommandInput, now()) };
    });
    const setDiskOrder = (volume: string, order: DiskOrder | undefined) =>
      alive(async () => {
        await base.store.setDiskOrder(volume, order);
        if (order === undefined) return;
        disks.orders.set(volume, order);
        wrote();
      });
    const runOnce: ContainerRunner['runOnce'] = (step, streams) =>
      alive(async () => {
        const { spec = {}, stack = '' }: { spec?: ServiceSpec; stack?: string } = Object(step);
        const own = { ...spec, Name: `${spec.Name}-once-${now()}`, Labels: { 'everswarm.once': stack } };
        const { tasks } = swarm.write(withValue(own, ['TaskTemplate', 'RestartPolicy'], { Condition: 'none' }));
        wrote();
        streams.onInterrupt(() => swarm.remove(own.Name));
        while (tasks.some(isLive) && !isDead()) await base.clock.sleep(1000);
        swarm.remove(own.Name);
        return tasks[0]?.state === 'complete' ? 0 : 1;
      });
    const by = command.words[0] ?? '';
    const operator = {
      ...base.operator,
      by,
      clock,
      run,
      aws: { ...base.operator.aws, ec2 },
      store: { ...base.store, setDiskOrder },
    };
    const say = (line: string): void => void (isDead() || command.lines.push(line));
    return {
      ...{ ...base.world, clock, interruption: () => interruption.signal },
      terminal: { ...base.world.terminal, out: say, note: say },
      readFile: async (path) => (/(^|\/)compose\.yaml$/.test(path) ? Buffer.from(command.compose) : undefined),
      async connect(...given) {
        const connection = await base.world.connect(...given);
        return { ...connection, operator, containers: { ...connection.containers, runOnce } };
      },
    };
  }

  return { swarm, disks, hooks, now, pass, computerOf };
}
