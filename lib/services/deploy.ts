/**
 * `services` is what runs on the cluster: it deploys Compose files as stacks, and gives people their logs, jobs, disks and
 * terminals. This file is the story of a deployment, and `rollback.ts` uses the same steps. `guarantees.ts` lists the
 * rules that every plan must pass.
 */

import { beginBuild } from './build/begin-build.ts';
import { builderOf } from './build/build-images.ts';
import { ask, plan, showOnly } from './plan/plan-deployment.ts';
import type { ReadFiles } from './project/read-stack.ts';
import { release } from './release/release.ts';
import { holdTurn, takeTurn } from './release/lock.ts';
import { undo } from './rollback.ts';
import { recordSource } from './project/secrets/check-source.ts';
import { type SourceOptions, withSecrets } from './project/secrets/source.ts';
import { credentialsOf, onManager, type Tools } from './model/tools.ts';
import { withAdvice } from './verdict/advice.ts';
import { judge, type Outcome } from './verdict/judge-stack.ts';

export interface DeployOptions extends SourceOptions {
  /** True builds every service with sources, and false none. `undefined` builds those whose image no registry has. */
  readonly build: boolean | undefined;
  /** Removes the services that are no longer in the files. */
  readonly prune: boolean;
  /** `PlanOptions.skip` */
  readonly skip: readonly string[];
  /** Whether to wait for the result. What other services need is awaited anyway. */
  readonly waits: boolean;
  /** Milliseconds. */
  readonly timeout: number;
  /** Whether the timeout ends a release step, too. */
  readonly endsSteps: boolean;
  /** Whether to roll the stack back if this release fails. */
  readonly undoes: boolean;
  /** Only shows the plan: it builds nothing, takes no lock and changes nothing. @default false */
  readonly isDryRun?: boolean;
  /** For the history. */
  readonly commit: string | undefined;
}

/**
 * Deploys Compose files as a stack. No service changes before `release`. If another release comes first, `takeTurn`
 * plans and asks again.
 * @returns also if the stack doesn't run afterwards
 * @throws SpecError with all mistakes of the files; OperateError if it stops before there is a stack to judge; SessionError,
 * AWS's errors
 */
export async function deploy(tools: Tools, options: DeployOptions): Promise<Outcome> {
  const files = { ...options.files, credentials: () => credentialsOf(tools) };
  return await withSecrets(tools, { ...options, files }, (read) => deployFiles(tools, read, options));
}

async function deployFiles(tools: Tools, files: ReadFiles, options: DeployOptions): Promise<Outcome> {
  return await files.withMistakesFirst(async () => {
    await using images = beginBuild(tools, files, options);
    return await onManager(tools, async (connected) => {
      const build = builderOf(connected, files, images);
      if (options.isDryRun) return showOnly(connected, await plan(connected, await build(), options));
      const question = `Deploy this to ${connected.operator.cluster}?`;
      const planned = await takeTurn(connected, options.timeout, {
        plan: async () => plan(connected, await build(), options),
        ask: ({ plan, release }) => ask(connected, question, { plan, release }),
      });
      const outcome = holdTurn(connected, planned, {
        async run(deployment) {
          await recordSource(deployment, planned);
          return await judge(deployment, await release(deployment, planned, options));
        },
        onFailure: async () => (options.undoes ? undo(connected, planned.release, options) : undefined),
      });
      return await withAdvice(connected, { ...planned, undoes: options.undoes }, outcome);
    });
  });
}
