import { dirname } from 'node:path';
import * as z from 'zod';
import { STACK_NAME } from '../../../base/names.ts';
import { deploy as deployStack } from '../../../services/deploy.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { parseWaitOptions } from '../../option-values.ts';
import { assertDeployMeansStack } from '../ambiguous-words.ts';
import {
  COMPOSE_OPTIONS,
  MAKE_PUBLIC_OPTION,
  resolveComposeFiles,
  SKIP_OPTION,
  STACK_OPERAND,
  VERBOSE_OPTION,
  withNotesBeforeMistakes,
} from './compose-files.ts';
import { createDeployTools } from './dialogue.ts';
import { printOutcome } from './outcome.ts';

const OPTIONS = z.object({
  dryRun: z.boolean().default(false),
  prune: z.boolean().default(false),
  skip: z.array(z.string()).default([]),
  makePublic: z.array(z.string()).default([]),
  rerun: z.array(z.string()).default([]),
  build: z.boolean().optional(),
  wait: z.boolean(),
  timeout: z.string().optional(),
  rollback: z.boolean().default(false),
  secretsOf: z.string().regex(STACK_NAME, 'not the name of a stack').optional(),
});

export const deploy: CommandDefinition = {
  detail: [
    'It shows what would change and asks. It needs no SSH and no open port.',
    "Before that, it builds the services with `build` and pushes them to the cluster's ECR. Only that needs Docker.",
    'It refuses what is sure to fail before any change, and Swarm rolls a failed update back.',
    'It refuses a change that would cost a service its data, and says how to keep it.',
    'It masks secrets in its output. It removes a mounted file that Git ignores only with `--skip FILE`.',
    'If another release of the stack is under way, it waits for that one, and plans again.',
    'It starts services in the order of depends_on, and runs a migration once.',
    'A service with the label `everswarm.schedule` becomes a job. A deployment neither starts nor ends its runs.',
    'It reads variables from the environment and from .env, and sends the files of secrets, configs and env_file ' +
      'encrypted to a manager. After `everswarm secrets import`, the stored files count instead.',
    'If a service has an address, it waits until the load balancer answers from it, and prints the address.',
    'If a service does not start or answer, it prints why, and what runs now. Then it exits with 1.',
  ],
  operands: [STACK_OPERAND],
  options: [
    { flags: '--dry-run', what: 'only show the plan: build nothing, and change nothing' },
    ...COMPOSE_OPTIONS,
    { flags: '--secrets-of <stack>', what: 'use the stored secrets of another stack, e.g. for a preview' },
    { flags: '--new-stack', what: 'create the named stack, although a service has that name' },
    { flags: '--prune', what: 'remove services of the stack that are no longer in the files', destroys: true },
    SKIP_OPTION,
    MAKE_PUBLIC_OPTION,
    { flags: '--rerun <service>', what: 'run this migration or release step again', repeatable: true },
    { flags: '--build', what: 'also build the services whose `image` a registry has' },
    { flags: '--no-build', what: 'build nothing; a service keeps the image that was built for it' },
    { flags: '--no-wait', what: "don't wait until the services run and answer, only for what others need" },
    { flags: '--timeout <time>', what: 'how long to wait, e.g. 90s, 30m or 2h; it also ends a release step [10m]' },
    { flags: '--rollback', what: 'if this release fails, return to what ran before it' },
    { ...VERBOSE_OPTION, what: "print Docker's output, each step, and the whole plan with the notes of earlier plans" },
  ],
  changes: true,
  examples: [
    { line: 'deploy guestbook', what: 'deploy compose.yaml from this directory' },
    { line: 'deploy guestbook -f compose.yaml -f compose.prod.yaml', what: 'the second file overrides the first' },
    { line: 'deploy --dry-run', what: 'show what would change' },
    { line: 'deploy guestbook --yes', what: 'deploy without a question' },
    { line: 'deploy guestbook --yes --rollback', what: 'deploy from CI, and undo this release if it fails' },
  ],
  async run(context, args) {
    const { dryRun, prune, skip, makePublic, rerun, build, wait, timeout, rollback, secretsOf } = parseOptions(
      args,
      OPTIONS,
    );
    if (rollback && !wait) {
      throw new CliError(
        EXIT.usage,
        '--rollback must wait to see a failure, so it excludes --no-wait',
        'Leave out --no-wait or --rollback.',
      );
    }
    const waitOptions = parseWaitOptions(wait, timeout, '10m');
    const files = await resolveComposeFiles(context.world, args);
    await assertDeployMeansStack(context, args, files);
    const commit = await context.world.commitOf?.(dirname(files.paths[0]));
    const options = {
      files,
      secretsOf,
      prune,
      skip,
      canAsk: !context.yes,
      publicHosts: makePublic,
      rerun,
      build,
      ...waitOptions,
      undoes: rollback,
      isDryRun: dryRun,
      commit,
      ancestors: commit === undefined ? undefined : context.world.listAncestors?.(dirname(files.paths[0])),
      countCommitsBehind: async (other: string) => context.world.countCommitsBehind?.(dirname(files.paths[0]), other),
    };
    const outcome = await withNotesBeforeMistakes(context, files, () =>
      deployStack(createDeployTools(context), options),
    );
    return await printOutcome(context, outcome);
  },
};
