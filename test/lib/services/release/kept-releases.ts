import type { Request } from './managers.ts';

interface Config {
  readonly Name: string;
  readonly at: string;
  readonly Data: string;
  readonly Labels: Record<string, string>;
  version: number;
}

const [STACK, KEPT] = ['com.docker.stack.namespace', 'everswarm.kept'];
const [ABOUT, LOCK] = [`${KEPT}.about`, `${KEPT}.lock`];

/** Stands for `templates/everswarm/session/releases.py`, which `releases.test.ts` tests. */
export class KeptReleases {
  /** @param open the newest release, if it has not ended @default a lock never expires */
  isBusy = (_stack: unknown, open: Config | undefined): boolean => open !== undefined;
  /** The newest first. */
  #all: Config[] = [];
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  of(stack: unknown): readonly Config[] {
    return this.#all.filter(({ Labels }) => stack === null || Labels[STACK] === stack);
  }

  remove(stack: string): void {
    this.#all = this.#all.filter(({ Labels }) => Labels[STACK] !== stack);
  }

  /** The answer to a request of a release that is not the newest. */
  refusal({ turn }: Request): object | undefined {
    const { stack, name } = (turn ?? {}) as { stack?: string; name?: string };
    const [newest] = this.of(stack);
    return turn === undefined || newest === undefined || newest.Name === name ? undefined : { overtaken: [newest] };
  }

  answer(request: Request): object {
    const { action, stack, name, about, after, version, force, data, drop, end } = request;
    const [newest] = this.of(stack);
    const isBusy = stack !== null && this.isBusy(stack, newest?.Labels[LOCK] === undefined ? undefined : newest);
    if (action === 'previous') return { kept: this.of(stack), isBusy };
    const own = this.#all.find(({ Name }) => Name === name);
    if (action === 'end' && own !== undefined) {
      delete own.Labels[LOCK];
      own.Labels[KEPT] = String(end);
      own.version += 1;
    }
    if (action === 'end') return { isDone: true };
    const isStale = !force && (isBusy || newest?.version !== version);
    if (newest !== undefined && (newest.Name !== after || isStale)) return { isDone: false };
    const Labels = { [STACK]: String(stack), [KEPT]: 'unfinished', [ABOUT]: String(about), [LOCK]: '0' };
    const made = {
      Name: String(name),
      at: new Date(this.#now()).toISOString(),
      Data: String(data),
      Labels,
      version: 1,
    };
    this.#all = [made, ...this.#all.filter(({ Name }) => !(drop as string[]).includes(Name))];
    return { isDone: true };
  }
}
