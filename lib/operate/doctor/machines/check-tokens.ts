import { formatAge } from '../../../base/text/words.ts';
import { HOUR } from '../../../base/time.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { findLastTokenChange } from '../../../cluster/swarm/credentials.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

export function checkTokens({ cluster }: DoctorFacts): CheckResult {
  const since = findLastTokenChange(cluster);
  if (since === undefined) return { check: 'tokens', said: 'there is no Swarm yet', looked: false, findings: [] };
  const hours = cluster.committed.deployment.tokenRotationHours ?? LIMITS.tokenRotationHours;
  const age = cluster.now - since;
  const findings: Finding[] =
    age <= 2 * hours * HOUR
      ? []
      : [
          {
            check: 'tokens',
            severity: 'warning',
            what: `the join tokens are ${formatAge(age)} old, but should be replaced every ${hours} h`,
            remedy:
              'The controller replaces the tokens when it has nothing else to do. See `everswarm docs tokens-old`.',
          },
        ];
  return { check: 'tokens', said: `${formatAge(age)} old`, looked: true, findings };
}
