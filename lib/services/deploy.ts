/**
 * `services` is what runs on the cluster: it deploys Compose files as stacks, and gives people their logs, jobs, disks and
 * terminals. This file is the story of a deployment, and `rollback.ts` uses the same steps. `rules/guarantees.ts`
 * lists the rules that every plan must pass.
 */

import { beginBuild } from './build/begin-build.ts';
import { builderOf } from './build/build-images.ts';
import type { DeployOptions } from './model/options.ts';
import type { Outcome } from './model/outcome.ts';
import { credentialsOf, onManager, type Tools } from './model/tools.ts';
import { ask, plan, showOnly } from './plan/plan-deployment.ts';
import type { ReadFiles } from './project/read-stack.ts';
import { recordSource } from './project/secrets/check-source.ts';
import { withSecrets } from './project/secrets/source.ts';
import { holdTurn, takeTurn } from './release/lock.ts';
import { release } from './release/release.ts';
import { undo } from './rollback.ts';
import { withAdvice } from './verdict/advice.ts';
import { judge } from './verdict/judge-stack.ts';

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
