import { HOST_LABELS, PRIVATE_LABELS, RELEASE_LABEL } from '../../../base/names.ts';
import type { Mask } from '../../../base/text/mask.ts';
import { hasPublicName, maskPasswordsIn, maskSecret, maskVariable } from '../../compose/leaks/secret-values.ts';
import { containerOf, SERVICE_SPEC } from '../../docker/service-spec.ts';
import { CREDENTIALS_VARIABLE } from './role-variables.ts';

/** Returns a function that gives a mask the secrets of each spec in an answer. Tasks may print former values. */
export function specMasker(mask: Mask): (answer: unknown) => void {
  const seen = new Set<string>();
  const learn = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return;
    if (PRIVATE_LABELS.key in value) maskSecret(mask, String(value[PRIVATE_LABELS.key]));
    if (!('TaskTemplate' in value)) {
      for (const inner of Object.values(value)) learn(inner);
      return;
    }
    const text = JSON.stringify(value);
    const spec = seen.has(text) ? undefined : SERVICE_SPEC.safeParse(value).data;
    seen.add(text);
    const { Env, Command, Args, Image } = containerOf(spec);
    learn(spec?.Labels);
    mask.spare(spec?.Name ?? '');
    const variables = (Env ?? []).map((one) => one.split(/=(.*)/s));
    const names = variables.flatMap(([name = '', own]) => (hasPublicName(name) && !/[:=]/.test(own ?? '') ? own : []));
    const hosts = HOST_LABELS.map((label) => spec?.Labels?.[label]);
    // People take the name of the app or its user for a password.
    const words = [Image?.split(':')[0], ...hosts, ...names].join(' ').match(/\b[a-z]+\b/g);
    for (const word of words ?? []) mask.spare(word);
    for (const [name = '', own = ''] of variables) {
      // The name of the role before the token is public.
      maskVariable(mask, name, name === CREDENTIALS_VARIABLE ? own.replace(/^.*\//, '') : own);
    }
    maskPasswordsIn(mask, [Command, Args, spec?.Labels?.[RELEASE_LABEL]].flat().join(' '));
  };
  return learn;
}
