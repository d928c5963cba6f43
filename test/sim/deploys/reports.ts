import { runSeeds, violationInWords } from './campaign.ts';
import { hunt, PLANTED_BUGS } from './planted.ts';
import { simulateDeploys } from './simulate.ts';

interface Choice {
  readonly from: number;
  readonly seeds: number;
  readonly seed: number | undefined;
  readonly planted: boolean;
}

interface Report {
  readonly report: string;
  readonly isGood: boolean;
}

/** `npm run sim -- --deploys` */
export function attackDeploys(choice: Choice): Promise<Report> {
  if (choice.planted) return huntAll(choice);
  return choice.seed === undefined ? campaign(choice) : replay(choice.seed);
}

async function replay(seed: number): Promise<Report> {
  const result = await simulateDeploys(seed);
  const end = `seed ${seed}: ${violationInWords(result) ?? 'no violation'}`;
  return { report: [...result.timeline, end].join('\n'), isGood: result.violation === undefined };
}

async function campaign(choice: Choice): Promise<Report> {
  const { failures, counts } = await runSeeds(choice);
  const table = [...counts.keys()].sort().map((what) => `${`${counts.get(what)}`.padStart(7)}  ${what}`);
  const end = `${choice.seeds} seeds from ${choice.from}: ${failures.length} failed`;
  return { report: [...table, ...failures, end].join('\n'), isGood: failures.length === 0 };
}

async function huntAll(choice: Choice): Promise<Report> {
  const lines: string[] = [];
  let isGood = true;
  for (const bug of PLANTED_BUGS) {
    const seed = await hunt(bug, choice);
    lines.push(`${(seed === undefined ? 'MISSED' : `seed ${seed}`).padEnd(10)} ${bug.name} (${bug.caughtBy})`);
    isGood &&= seed !== undefined;
  }
  return { report: lines.join('\n'), isGood };
}
