import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { hasPublicName, hasSecretName, isSecretVariable } from '../../compose/leaks/secret-values.ts';
import { containerOf, fileOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { recordedUse } from '../../project/secrets/swarm-record.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';
import { asWarning } from '../findings.ts';
import type { ServiceCheck } from '../rule.ts';
import { isBuildKey, readVariablesLabel } from './record-variables.ts';

/** Warns of the secrets that a rollback brings back, because people often replace a secret after it has leaked. */
export const checkFormerSecrets: ServiceCheck = ({ name, spec, current }, { stack, known }) => {
  if (current === undefined) return [];
  return warnOfFormerSecretValues(name, { former: spec, newer: current }, { stack, known }).map((text) =>
    asWarning('requestedChange', text),
  );
};

/**
 * Warns if rolling a service back from its `newer` spec to its `former` spec brings back an earlier value of a secret,
 * in a variable, a secret file or the command. That value may have been replaced because it had leaked.
 */
export function warnOfFormerSecretValues(
  service: string,
  specs: { readonly former: ServiceSpec; readonly newer: ServiceSpec },
  { stack, known }: { readonly stack: string; readonly known: SwarmInventory | undefined },
): readonly string[] {
  const former = containerOf(specs.former);
  const newer = containerOf(specs.newer);
  // If the stack uses stored secrets, almost any variable may hold one, because people store them under any name.
  const isStored = known !== undefined && recordedUse(known, stack) !== undefined;
  const variables = (former.Env ?? [])
    .filter((one) => !newer.Env?.includes(one))
    .map((one) => one.split(/=(.*)/s))
    .flatMap(([name = '', value]) =>
      value && (isSecretVariable(name, value) || (isStored && !hasPublicName(name))) ? name : [],
    );
  const files = (former.Secrets ?? [])
    .filter(({ SecretName }) => !newer.Secrets?.some((one) => one.SecretName === SecretName))
    .map((one) => posix.resolve('/run/secrets', fileOf(one)));
  const isSameCommand = isDeepStrictEqual(
    [former.Command ?? [], former.Args ?? []],
    [newer.Command ?? [], newer.Args ?? []],
  );
  const used = [...(readVariablesLabel(specs.former)?.keys() ?? [])].filter(
    (name) => hasSecretName(name) && !isBuildKey(name) && !variables.includes(name),
  );
  const hasOwnCommand = [...(former.Command ?? []), ...(former.Args ?? [])].length > 0;
  const mayHaveSecret = hasOwnCommand && !isSameCommand && used.length > 0;
  const command = mayHaveSecret ? [`its command, which may have ${used.join(' or ')}`] : [];
  const all = [...variables, ...files, ...command];
  if (all.length === 0) return [];
  return [
    `the rollback gives ${service} the former value of ${all.join(', ')}. ` +
      `If you changed that value because it had leaked, ` +
      `the containers of ${service} use the leaked value again until the next \`everswarm deploy ${stack}\``,
  ];
}
