import { fileURLToPath } from 'node:url';
import type { Measuring } from '../cluster/measure.ts';
import { commandLine, type Rights } from '../project/command-line.ts';
import { PLAIN_STACK } from './script.ts';

const FOLDER = fileURLToPath(new URL('files', import.meta.url));

export type PlainServices = ReturnType<typeof plainServices>;

/** The busybox services of `files/`. They need so little that a check which fails on them has few possible causes. */
export function plainServices({ names: { cluster }, clients, outputs, signal }: Measuring) {
  const everswarm = commandLine({ cluster, folder: FOLDER, clients, outputs, signal });
  let revision = 0;
  return {
    /** Each call changes a label, so that there is something to deploy. */
    async deploy(rights: Rights, { hasAddress }: { readonly hasAddress: boolean }): Promise<void> {
      revision += 1;
      const files = ['--file', 'compose.yaml', ...(hasAddress ? ['--file', 'address.yaml'] : [])];
      const words = ['deploy', PLAIN_STACK, ...files, '--timeout', '5m', '--yes'];
      // If no manager answers, this fails within a minute. `deploy` would try until its timeout.
      await everswarm(rights, ['services']);
      await everswarm(rights, words, { VERIFY_REVISION: String(revision) });
    },
  };
}
