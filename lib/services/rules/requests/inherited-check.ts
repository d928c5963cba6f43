import { hasServed } from '../../model/stack-plan.ts';
import { INHERITED_CHECK_ADVICE, inheritsCheck, staysUp } from '../../swarm/specs/check-settings.ts';
import { hasServerPort } from '../../swarm/specs/server-evidence.ts';
import { asNote } from '../findings.ts';
import type { ServiceCheck } from '../rule.ts';
import { hasHttpCheck, weighServerEvidence } from './servers.ts';

/** Says in the plan that a worker has the health check of a web server, because the failure would take minutes. */
export const noteInheritedCheck: ServiceCheck = (service, context) => {
  const { name, spec } = service;
  if (!staysUp(spec) || !inheritsCheck(spec) || !hasHttpCheck(service, context)) return [];
  if (hasServed(context.before, spec.Name ?? '') || hasServerPort(spec)) return [];
  return weighServerEvidence(service, context) === 'evident' ? [] : [asNote(`${name} ${INHERITED_CHECK_ADVICE}`)];
};
