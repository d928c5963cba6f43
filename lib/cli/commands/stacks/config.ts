import { parse } from 'yaml';
import { leakWarnings } from '../../../services/compose/leaks/leak.ts';
import { databaseWarnings, forecast } from '../../../services/compose/mounts/unnamed/words.ts';
import { movingImage, movingNote } from '../../../services/compose/moving-tags.ts';
import { printCompose } from '../../../services/compose/print-compose.ts';
import { assertNoProblems } from '../../../services/compose/problems.ts';
import { repeatNotes } from '../../../services/compose/repeats.ts';
import { servicesOf } from '../../../services/compose/values/tree.ts';
import { bundleStack } from '../../../services/project/read-stack.ts';
import { SecretFiles } from '../../../services/project/secrets/local-secrets.ts';
import { withLocalSecrets } from '../../../services/project/secrets/with-source.ts';
import type { CommandDefinition } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { print, printNotes, printWarnings } from '../../terminal/output.ts';
import { COMPOSE_OPTIONS, composeFiles, STACK_OPERAND } from './compose-files.ts';

const OFFLINE = 'this command reads only the files of this computer, and never the stored secrets of a stack';

export const config: CommandDefinition = {
  detail: [
    'It merges the files, replaces variables and aliases, translates them for a Swarm, and reports all mistakes. ' +
      'Like `docker compose config`, it prints the values of your variables and of `env_file`, also passwords. ' +
      'It leaves out only the contents of `secrets`.',
    'It prints what a new stack gets. What depends on the cluster, such as the disks of volumes, stored secrets or ' +
      'the way a running stack reads `env_file`, shows only in the plan of `deploy`.',
  ],
  operands: [STACK_OPERAND],
  options: COMPOSE_OPTIONS,
  examples: [
    { line: 'config shop', what: 'print what `everswarm deploy shop` would deploy' },
    { line: 'config shop -f compose.yaml -f compose.prod.yaml', what: 'print two files as one' },
  ],
  async run(context, given) {
    const files = await composeFiles(context.world, given);
    const seen = new SecretFiles(files);
    const bundle = await bundleStack(withLocalSecrets(files, seen));
    // The store may have what is missing here.
    const lacks = bundle.problems.all.length > 0 || bundle.results.uses?.some(({ gives }) => gives === 'unset');
    if (lacks && (await seen.needed(bundle)).length > 0) printNotes(context, [OFFLINE]);
    assertNoProblems(bundle.problems);
    const unnamed = forecast(bundle.results.unnamed);
    const moving = servicesOf(bundle.tree).flatMap(([name, service]) => {
      const image = movingImage(name, service, bundle);
      return image === undefined ? [] : [movingNote(name, image, bundle.results)];
    });
    printNotes(context, [...bundle.notes, ...unnamed.notes, ...moving, ...repeatNotes(bundle.results.order)]);
    const databases = (bundle.results.leftOut ?? []).flatMap(databaseWarnings);
    printWarnings(context, [
      ...bundle.warnings,
      ...unnamed.warnings,
      ...databases,
      ...leakWarnings(bundle.results.leaks),
    ]);
    const text = printCompose(bundle.shown);
    // Docker reads 0440 as an octal number, as YAML 1.1 does. The search for repeated keys takes quadratic time.
    print(context, {
      data: parse(text, { version: '1.1', uniqueKeys: false }),
      lines: () => text.trimEnd().split('\n'),
    });
    return EXIT.done;
  },
};
