import { reconcileNow, wokenInWords } from '../../../operate/reconcile-now.ts';
import { copySecrets } from '../../../services/commands/secrets/copy-secrets.ts';
import type { CommandDefinition } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { print, printWarnings } from '../../terminal/output.ts';

export const reconcile: CommandDefinition = {
  detail: [
    'It also repeats failed launches at once. Otherwise the controller waits for up to six hours.',
    'With `volumes.backup.copyTo`, it also copies the stored secrets that the other Region lacks.',
  ],
  examples: [{ line: 'cluster reconcile', what: 'follow the pass with `everswarm cluster events --follow`' }],
  async run(context) {
    const access = await context.connect();
    const { operator } = access;
    const woken = await reconcileNow(operator);
    const { said, warnings } = await copySecrets(access);
    print(context, { data: { cluster: operator.cluster, ...woken }, lines: () => [wokenInWords(woken), ...said] });
    printWarnings(context, warnings);
    return EXIT.done;
  },
};
