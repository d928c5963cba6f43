import { setTimeout as sleep } from 'node:timers/promises';
import type { Stage } from '../../lab/demo/stage.ts';

const PAUSE_MS = { first: 5_000, longest: 30_000 };

/**
 * Waits for something that the controller does and that no event announces. Wakes it at once, and then ever more rarely:
 * what its first passes leave undone mostly needs time, and each pass costs seconds of CPU time.
 */
export async function waitForController<T>(stage: Stage, done: Promise<T>): Promise<T> {
  const ended = done.then(
    () => true,
    () => true,
  );
  const endsWithin = (ms: number) => Promise.race([ended, sleep(ms, false, { ref: false })]);
  for (let pause = PAUSE_MS.first; ; pause = Math.min(2 * pause, PAUSE_MS.longest)) {
    // A wake-up interrupts the questions of a running pass.
    while (!(await stage.controllerIsIdle())) if (await endsWithin(1_000)) return await done;
    await stage.wakeController();
    if (await endsWithin(pause)) return await done;
  }
}
