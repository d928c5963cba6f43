import { DEBUG_LABEL } from '../../../base/names.ts';
import { type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { asWarning, type PlanFinding } from '../findings.ts';
import { listServicesAfterPlan } from '../result/planned-state.ts';
import type { PlannedService, RuleContext, ServiceRule } from '../rule.ts';
import { getsImage } from '../updates/check-processor.ts';
import { type DebugSwitch, findDebugSwitches } from './debug-switches.ts';
import { isPublicService } from './public-services.ts';

/**
 * Refuses a release after which the internet would reach a debugger that it doesn't reach now. A debugger that is public
 * already gets only a warning, so that an unchanged stack still deploys.
 */
export const checkDebuggers: ServiceRule = (service, context) => {
  const { name, spec } = service;
  const switches = findDebugSwitches(spec, dockerfileOf(name, context));
  const after = listServicesAfterPlan(context).map((one) => one.spec);
  if (switches.length === 0 || !isPublicService(spec, after, context)) return {};
  const alreadyPublic = listPublicSwitches(service, context);
  const skipName = `${context.stack}_${name}:debug`;
  const findings = switches.map((one): PlanFinding => {
    const warning = `${name} is public, and has ${one.name} on, which ${one.harm}. Use ${one.remedy}`;
    if (alreadyPublic.includes(one.name)) return asWarning('existingFault', warning);
    const consent = { volume: skipName, when: 'If visitors should reach the debugger', warning };
    return { kind: 'opensDebugger', problem: describeProblem(one, spec), consent };
  });
  // A later deployment can't read the running image's Dockerfile, so a label says which switches the user has accepted.
  const accepted = switches
    .map((one) => one.name)
    .filter((one) => context.intent.skip.includes(skipName) || readAcceptedSwitches(service.current).includes(one));
  return { findings, ...(accepted.length > 0 && { spec: withValue(spec, ['Labels', DEBUG_LABEL], accepted.join()) }) };
};

function describeProblem(debugSwitch: DebugSwitch, spec: ServiceSpec) {
  const { name, harm, remedy } = debugSwitch;
  const source = findDebugSwitches(spec, undefined).includes(debugSwitch) ? '' : ' through its Dockerfile';
  return {
    path: [],
    found: `would be public, and has ${name} on${source}, which ${harm}`,
    remedy: `${remedy}, or a private host (\`everswarm docs private\`)`,
  };
}

function dockerfileOf(name: string, { results }: RuleContext) {
  return results.storage?.get(name)?.evidence.built;
}

function readAcceptedSwitches(spec: ServiceSpec | undefined): readonly string[] {
  return spec?.Labels?.[DEBUG_LABEL]?.split(',') ?? [];
}

/** Lists the names of the switches with which the service is public before the release. */
function listPublicSwitches(service: PlannedService, context: RuleContext): readonly string[] {
  const { name, current } = service;
  const before = context.before.services.map(({ Spec }) => Spec);
  if (current === undefined || !isPublicService(current, before, context)) return [];
  // Until the image is built, it is unknown whether it changes. The plan after the build judges the Dockerfile again.
  const hasNewImage = context.results.built?.has(name) === true && getsImage(service);
  const running = findDebugSwitches(current, hasNewImage ? undefined : dockerfileOf(name, context));
  return [...running.map((one) => one.name), ...readAcceptedSwitches(current)];
}
