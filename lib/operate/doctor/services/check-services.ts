import { shortList } from '../../../base/text/few.ts';
import { counted } from '../../../base/text/words.ts';
import { findExplainingFinding, SYMPTOM } from '../../../cluster/diagnosis/finding.ts';
import { isInTrouble, newsInWords, servicesInWords } from '../../services/in-words.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

/** The maximum number of failing services that `doctor` reports one by one. The others share one line. */
const MAX_NAMED_SERVICES = 10;
/**
 * `doctor` warns above this many services, because a manager's report to the controller has room for only a few more
 * (docs/reference/limits.md).
 */
const MAX_SERVICES = 300;

function quoteCheck(check: { readonly lines: readonly string[] } | undefined): string {
  if (check === undefined) return '';
  return `. The last failed health check wrote ${check.lines.length === 0 ? 'nothing' : `"${check.lines.join(' ')}"`}.`;
}

/** Services in trouble and failed deployments are warnings, because the exit code of `doctor` is about the cluster. */
export function checkServices({
  overview: { services, at, findings: diagnosis },
  failedChecks,
}: DoctorFacts): CheckResult {
  const troubled = services.list.filter(isInTrouble);
  const findings = troubled.slice(0, MAX_NAMED_SERVICES).map(
    (service): Finding => ({
      check: 'services',
      severity: service.isWatched ? 'warning' : 'note',
      what: `${service.name} is ${newsInWords(service, at)}${quoteCheck(failedChecks?.get(service.name))}`,
      remedy:
        findExplainingFinding(diagnosis, SYMPTOM.service(service.name))?.nextStep.text ?? `Run \`${service.next}\`.`,
      symptom: SYMPTOM.service(service.name),
    }),
  );
  const others = troubled.slice(MAX_NAMED_SERVICES);
  if (others.length > 0) {
    findings.push({
      check: 'services',
      severity: others.some(({ isWatched }) => isWatched) ? 'warning' : 'note',
      what: `${counted(others.length, 'more service')} in trouble: ${shortList(others.map(({ name }) => name))}`,
      remedy: 'Run `everswarm status --all`.',
    });
  }
  for (const { stack, why, next } of services.restoredStacks ?? []) {
    findings.push({
      check: 'services',
      severity: 'warning',
      what: `${stack}: ${why}`,
      remedy: `Run \`${next}\` again.`,
    });
  }
  if ((services.total ?? 0) > MAX_SERVICES) {
    findings.push({
      check: 'services',
      severity: 'warning',
      what: `there are ${services.total} services; with more than ${MAX_SERVICES}, drains may wait and groups may not shrink`,
      remedy: 'Remove old stacks, or see `everswarm docs limits size-of-a-cluster`.',
    });
  }
  const said = servicesInWords(services, at) ?? (services.total === 0 ? 'there are no services' : 'there is no Swarm');
  return { check: 'services', said, looked: services.total !== undefined, findings };
}
