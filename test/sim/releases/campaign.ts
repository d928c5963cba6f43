import { earlierProduct } from './earlier-product.ts';
import { RULES } from './rules.ts';
import { FAULTS, type Script, scriptOf } from './script.ts';
import { type Result, simulateReleases } from './simulate.ts';

export const violationsOf = ({ violations }: Result): readonly string[] => [...violations].map((one) => one.join(': '));

/** The script again and again, each time with another fault after another write of another command. */
export async function* atEveryWrite(script: Script): AsyncGenerator<readonly [string, Result]> {
  const steps = script.steps.map((step) => ({ ...step, fault: undefined }));
  for (const { index, command } of (await simulateReleases({ ...script, steps })).typed) {
    for (let after = 1; after <= command.writes; after++) {
      for (const kind of FAULTS) {
        const harmed = steps.map((step, at) => (at === index ? { ...step, fault: { kind, after } } : step));
        yield [
          `command ${index + 1} ${kind} after write ${after}`,
          await simulateReleases({ ...script, steps: harmed }),
        ];
      }
    }
  }
}

interface Choice {
  readonly from: number;
  readonly seeds: number;
  /** Runs only this one, and prints what its commands say. */
  readonly seed?: number | undefined;
  readonly everyWrite?: boolean;
  /** A clone of a9102698, whose command line is attacked instead. */
  readonly earlier?: string | undefined;
}

/** `npm run sim -- --releases` */
export async function attackReleases({ seed: only, everyWrite, earlier, ...range }: Choice) {
  const { from, seeds } = only === undefined ? range : { from: only, seeds: 1 };
  const product = earlier === undefined ? undefined : await earlierProduct(earlier);
  const lines: string[] = [];
  const broken: string[] = [];
  let [runs, commands] = [0, 0];
  for (let seed = from; seed < from + seeds; seed++) {
    const script = scriptOf(seed);
    const results = everyWrite
      ? atEveryWrite(script)
      : [['', await simulateReleases(script, product && (() => product))] as const];
    for await (const [harm, result] of results) {
      if (only !== undefined && (!everyWrite || result.violations.size > 0)) lines.push(...result.timeline);
      lines.push(...violationsOf(result).map((what) => `seed ${seed}${harm && `, ${harm}`}: ${what}`));
      broken.push(...result.violations.keys());
      [runs, commands] = [runs + 1, commands + result.typed.length];
    }
  }
  const rules = Object.entries(RULES).map(
    ([rule, what]) => `${`${broken.filter((one) => one === rule).length}`.padStart(5)}  ${rule}: ${what}`,
  );
  const end = `${runs} runs with ${commands} commands: ${broken.length} violations`;
  return { report: [...lines, ...rules, end].join('\n'), isGood: broken.length === 0 };
}
