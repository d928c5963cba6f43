import type { Clock } from '../base/clock.ts';

/** Systems Manager ends a script of a session after 150 s. A busy agent also takes it late. */
const MOST_SECONDS = 180;
const FIRST_EXTENSION_SECONDS = 60;
const QUIET_MS = 300_000;

/** How long one command waits for slow managers (docs/decisions/0054-a-command-waits-for-a-slow-manager.md). */
export class Patience {
  readonly #tell: (reason: string) => void;
  readonly #clock: Clock;
  readonly #timeout: number | undefined;
  #began: number;
  #toldAt = -Infinity;
  #managers: readonly string[] = [];
  #extensionSeconds = 0;
  #openingSeconds = 0;

  /** @param timeout the milliseconds of the command's `--timeout`, if it has one */
  constructor(clock: Clock, timeout?: number, tell: Patience['tell'] = () => {}) {
    this.#tell = tell;
    this.#clock = clock;
    this.#timeout = timeout;
    this.#began = clock.monotonic();
  }

  /** Tells the person why the command waits, but not for each attempt. */
  tell(reason: string): void {
    if (this.#clock.monotonic() - this.#toldAt < QUIET_MS) return;
    this.#toldAt = this.#clock.monotonic();
    this.#tell(reason);
  }

  /** A session in the background must not try until the time-out of a command that has ended. */
  [Symbol.dispose](): void {
    this.#began = -Infinity;
    this.#toldAt = Infinity;
  }

  restart(): void {
    this.#began = this.#clock.monotonic();
  }

  /** Milliseconds. A command without `--timeout` has none. */
  get left(): number {
    return Math.max(0, this.#began + (this.#timeout ?? 0) - this.#clock.monotonic());
  }

  /** A short wait only helps to turn to another manager. So the only one gets the longest wait at once. */
  noteManagers(instanceIds: readonly string[]): void {
    this.#managers = instanceIds;
    if (instanceIds.length === 1) this.#extensionSeconds = MOST_SECONDS;
  }

  /** A manager has not answered in time. The same wait would fail again. */
  noteLate(): void {
    this.#extensionSeconds = Math.min(MOST_SECONDS, this.#extensionSeconds * 2 || FIRST_EXTENSION_SECONDS);
  }

  /** The quickest manager has needed this long to open a session. */
  noteOpening(milliseconds: number): void {
    this.#openingSeconds = Math.ceil(milliseconds / 1000);
  }

  /** The seconds that this machine gets at least for one answer. A worker can't make a command wait longer. */
  secondsFor(instanceId: string): number {
    const measured = 2 * this.#openingSeconds;
    if (!this.#managers.includes(instanceId)) return measured;
    const allowed = this.#timeout === undefined ? FIRST_EXTENSION_SECONDS : Math.ceil(this.left / 1000);
    return Math.max(measured, Math.min(this.#extensionSeconds, allowed));
  }
}
