import { join } from 'node:path';
import type { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { inLanes } from '../lanes.ts';
import { type Ended, Project } from './project.ts';
import type { Row } from './rows/row.ts';
import { Score } from './score.ts';

export interface Bench {
  readonly stage: Stage;
  readonly progress: Progress;
  readonly directory: string;
  readonly verbose: boolean;
}

/** Plays rows side by side. @returns their scores, in the order of the rows */
export function playAll(rows: readonly Row[], bench: Bench): Promise<readonly Score[]> {
  return inLanes(rows, (row) => play(row, bench));
}

async function play(row: Row, { stage, progress, directory, verbose }: Bench): Promise<Score> {
  const score = new Score(row.name, row.image.program);
  const onEnded = ({ transcript }: Ended): void => {
    progress.say(`${row.name}: ${verbose ? transcript.replaceAll('\n', '\n    ') : transcript.split('\n', 1).join()}`);
  };
  const project = new Project({ stage, score, directory: join(directory, row.name), onEnded }, row.name);
  try {
    await row.play(project);
    // Its health checks would slow the next rows down.
    await project.everswarm('remove', project.stack, '--yes');
  } catch (error) {
    score.did.push('the row ended early');
    score.faults.push(error instanceof Error ? error.message : String(error));
  }
  return score;
}
