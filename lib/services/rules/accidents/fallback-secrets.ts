/** Everybody who can read a Compose file knows its fallbacks, such as the `admin` in `${ADMIN_PASSWORD:-admin}`. */

import { findPasswords, hasSecretName, isBrowserVariable } from '../../compose/leaks/secret-values.ts';
import type { ServiceUse } from '../../compose/results.ts';
import { startsDatabase } from '../../docker/programs.ts';
import { containerOf, imageOf, portsOf } from '../../docker/service-spec.ts';
import { withoutLock } from '../../swarm/specs/lock-port.ts';
import { textInSpec } from '../../swarm/specs/text-in-spec.ts';
import { isPublicService } from '../access/public-services.ts';
import { findFirstStartImage } from '../database/first-start-variables.ts';
import { listServicesAfterPlan, type PlannedState, type ResultCheck } from '../result/planned-state.ts';
import type { PlannedService } from '../rule.ts';
import { isGuardedUse, listTaskUses, objectToVariables } from './service-variables.ts';

/** Objects if the internet would newly reach a service whose secret is a fallback, or is missing. */
export const checkFallbackSecrets: ResultCheck = (state) => {
  const uses = state.planned.flatMap((service) => {
    const weak = listTaskUses(service.name, state.results).filter((use) =>
      lacksSecret(use, textInSpec(service.spec, use.path) ?? ''),
    );
    if (weak.length === 0 || !becomesPublic(service, state)) return [];
    return weak.filter((use) => !isLoginOfOwnDatabase(use, service, state));
  });
  return objectToVariables('fallbackSecret', uses, ({ name, gives }, services) => {
    const harm = gives === 'default' ? `the fallback of ${name} as a secret` : `no value for the secret ${name}`;
    return {
      found: `${services} would be public, with ${harm}`,
      remedy: `a line ${name}=… in .env or in the stored secrets. If the secret is optional, write \${${name}:-}`,
      when: 'To go public anyway',
    };
  });
};

function becomesPublic({ spec, current }: PlannedService, state: PlannedState): boolean {
  const after = listServicesAfterPlan(state).map((one) => one.spec);
  const before = state.before.services.map(({ Spec }) => Spec);
  return isPublicService(spec, after, state) && !(current !== undefined && isPublicService(current, before, state));
}

/** Matches the fallbacks that switch something on or off, as in `${REQUIRE_PASSWORD:-true}`. */
const SWITCH = /^(true|false|yes|no|on|off|0|1)$/i;

/** @param field the text that the service gets in the field in which the variable stands */
function lacksSecret(use: ServiceUse, field: string): boolean {
  const { gives, fallback = '', file, isBare, path } = use;
  if (gives === 'value' || !isGuardedUse(use) || path[0] === 'env_file') return false;
  if (gives === 'default') {
    return (
      fallback !== '' && !SWITCH.test(fallback) && (standsForSecret(use, field) || findPasswords(fallback).length > 0)
    );
  }
  // A line such as `SMTP_PASSWORD=` in an `env_file` is how that file says that a secret is optional.
  const isEmptyLine = gives === 'empty' && file !== undefined && !isBare;
  return !isEmptyLine && standsForSecret(use, field);
}

function standsForSecret(
  { name, path, fallback = '', around: [before] = ['', ''] }: ServiceUse,
  field: string,
): boolean {
  const names = [name, `${path.at(-1)}`];
  const isPasswordInUrl = before.endsWith(':') && field.includes('://') && field.includes(`:${fallback}@`);
  return !names.some(isBrowserVariable) && (names.some(hasSecretName) || isPasswordInUrl || path[0] === 'secrets');
}

const DATABASE_VARIABLE = /(^|_)(DB|DATABASE|PG|POSTGRES|MYSQL|MARIADB|MONGO|REDIS|VALKEY|RABBITMQ|AMQP)/i;

/** Whether a fallback is the login of a database of this stack that only the stack's services can reach. */
function isLoginOfOwnDatabase(use: ServiceUse, { spec }: PlannedService, state: PlannedState): boolean {
  const { gives, name, path, fallback = '' } = use;
  if (gives !== 'default' || isOwnLogin(use)) return false;
  const field = textInSpec(spec, path) ?? '';
  const isForDatabase = [name, `${path.at(-1)}`].some((one) => DATABASE_VARIABLE.test(one));
  return state.planned.filter(isUnpublishedDatabase).some((database) => {
    const sharesVariable = listTaskUses(database.name, state.results).some((one) => one.name === name);
    const hasPassword = containerOf(database.spec).Env?.some((one) => one.endsWith(`=${fallback}`)) === true;
    const isInItsUrl = [':', '/', '?'].some((end) => `${field}/`.includes(`@${database.name}${end}`));
    return isInItsUrl || (isForDatabase && hasPassword) || sharesVariable;
  });
}

/** Whether the app itself accepts the secret, as in `ADMIN_PASSWORD: ${DB_PASSWORD:-admin}`. */
function isOwnLogin({ path }: ServiceUse): boolean {
  const target = `${path.at(-1)}`;
  return /ADMIN|SECRET|TOKEN/i.test(target) && !DATABASE_VARIABLE.test(target);
}

function isUnpublishedDatabase({ spec }: PlannedService): boolean {
  const isDatabase = startsDatabase(imageOf(spec)) || findFirstStartImage(spec) !== undefined;
  return isDatabase && portsOf(withoutLock(spec)).length === 0;
}
