/** The shell overrides `.env`, as in Compose. But Compose ran on the server, and a laptop's shell has test keys. */

import { shortList } from '../../../base/text/few.ts';
import { withoutQuoting } from '../../compose/variables/service-uses.ts';
import { textInSpec } from '../../swarm/specs/text-in-spec.ts';
import { asNews } from '../findings.ts';
import type { PlannedState, ResultCheck } from '../result/planned-state.ts';
import { isReadableUse } from '../settings/record-variables.ts';
import { type ChangedUse, isGuardedUse, isOfBuild, listChangedUses, objectToVariables } from './service-variables.ts';
import {
  findFileBehindShell,
  findVariableSource,
  isFromShell,
  isSecretUse,
  readVariableSources,
} from './variable-sources.ts';

/** Objects if the shell would change a running secret, and names the shell as the source of the other changes. */
export const checkShellValues: ResultCheck = (state) => {
  const { results } = state;
  const fromShell = listChangedUses(state).filter(({ use }) => isFromShell(use, results));
  const secrets = fromShell
    .filter((one) => replacesSecret(one, state))
    .map(({ use }) => ({ ...use, name: use.shell ?? use.name }));
  const objections = objectToVariables('shellSecret', secrets, (use, services) => {
    const { file } = findFileBehindShell(use, results) ?? {};
    const place = file && results.secrets?.fromStore?.includes(file) ? `the stored ${file.key}` : file?.key;
    return {
      found: `your shell has another ${use.name} than ${place}, and would change that secret of ${services}`,
      remedy: `a shell without that variable: \`unset ${use.name}\`. To change the secret, change it in ${place}`,
      when: "To deploy the shell's value",
    };
  });
  const names = new Set(fromShell.flatMap(({ use }) => use.shell ?? []));
  const others = [...names.difference(new Set(secrets.map(({ name }) => name)))];
  if (others.length === 0) return objections;
  return [...objections, asNews(`${shortList(others, 8)} ${others.length === 1 ? 'comes' : 'come'} from your shell`)];
};

function replacesSecret(changed: ChangedUse, state: PlannedState): boolean {
  const { use, current } = changed;
  const behind = findFileBehindShell(use, state.results);
  if (current === undefined || behind === undefined || !isGuardedUse(use)) return false;
  // A file that Git tracks has the defaults for everybody, which CI is meant to override.
  const isStored = state.results.secrets?.fromStore?.includes(behind.file) === true;
  if (!isStored && !state.settings?.untracked.has(behind.file.key)) return false;
  const isSecret = isSecretUse(use, behind.value) || isSecretUse(use, use.value);
  return isSecret && Boolean(textInSpec(current, use.path)) && !runsWithValue(changed, behind.value ?? '', state);
}

/** Whether the running service has the shell's value already, so that something else changes the field. */
function runsWithValue({ use, spec, current = {} }: ChangedUse, inFile: string, { before }: PlannedState): boolean {
  // A spec has only a name for the contents of a build or a file, so the last release must tell where a value came from.
  const former = findVariableSource(readVariableSources(before.kept), use.name);
  if (isOfBuild(use)) return former === undefined || former.shell !== undefined;
  if (!isReadableUse(use)) return former?.shell !== undefined;
  const running = withoutQuoting(textInSpec(current, use.path) ?? '');
  const value = withoutQuoting(use.value ?? '');
  const isWholeField = withoutQuoting(textInSpec(spec, use.path) ?? '') === value;
  return !isWholeField && running.includes(value) && !running.includes(withoutQuoting(inFile));
}
