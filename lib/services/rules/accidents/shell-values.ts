/** The shell overrides `.env`, as in Compose. But Compose ran on the server, and a laptop's shell has test keys. */

import { shortList } from '../../../base/text/few.ts';
import type { ServiceUse } from '../../compose/results.ts';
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
  readValuesOfFile,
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

/**
 * Objects if a running secret came from the shell, as in CI, and a local file would now replace it. Such a file has a
 * laptop's value, or the default for everybody.
 */
export const checkFormerShellSecrets: ResultCheck = (state) => {
  const { results } = state;
  const sources = readVariableSources(state.before.kept);
  const isInLocalFile = ({ name, value }: ServiceUse): boolean =>
    (results.secrets?.local ?? []).some((file) => readValuesOfFile(file).get(name) === value);
  const replaced = listChangedUses(state).filter(({ use, current }) => {
    if (current === undefined || findVariableSource(sources, use.name)?.shell !== 'secret') return false;
    if (use.value === undefined || use.shell !== undefined || isOfBuild(use) || !isGuardedUse(use)) return false;
    const running = textInSpec(current, use.path) ?? '';
    return running !== '' && !withoutQuoting(running).includes(withoutQuoting(use.value)) && isInLocalFile(use);
  });
  const uses = replaced.map(({ use }) => use);
  return objectToVariables('losesValue', uses, ({ name }, services) => ({
    found: `${services} got the secret ${name} from the shell, and would get another value from a file of this computer`,
    remedy: `${name}=… before the command`,
    when: "To deploy the file's value",
  }));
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
