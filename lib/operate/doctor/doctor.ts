import { checkAlarms } from './check-alarms.ts';
import { checkBackups } from './check-backups.ts';
import { checkAccess, checkController, checkLaunches, checkRollouts } from './check-controller.ts';
import { checkData } from './check-data.ts';
import { checkDeclaration } from './check-declaration.ts';
import { checkDisks } from './check-disks.ts';
import { checkImages } from './check-images.ts';
import { checkIngress } from './check-ingress.ts';
import { checkListeners } from './check-listeners.ts';
import { checkEngines, checkMachines, checkQuorum } from './check-machines.ts';
import { checkNetwork } from './check-network.ts';
import { checkParts } from './check-parts.ts';
import { checkRoles } from './check-roles.ts';
import { checkServices } from './check-services.ts';
import { checkStrangers } from './check-strangers.ts';
import { checkTaggedInstances } from './check-tagged-instances.ts';
import { checkTokens } from './check-tokens.ts';
import { checkWorkloads } from './check-workloads.ts';
import type { DoctorFacts } from './facts.ts';
import type { CheckResult } from './finding.ts';

/** Runs all checks, in the order in which `doctor` prints them. */
export function runChecks(facts: DoctorFacts): readonly CheckResult[] {
  return [
    checkServices,
    checkAccess,
    checkController,
    checkParts,
    checkQuorum,
    checkMachines,
    checkRoles,
    checkStrangers,
    checkNetwork,
    checkIngress,
    checkTaggedInstances,
    checkEngines,
    checkImages,
    checkWorkloads,
    checkDisks,
    checkData,
    checkBackups,
    checkLaunches,
    checkRollouts,
    checkTokens,
    checkAlarms,
    checkListeners,
    checkDeclaration,
  ].map((check) => check(facts));
}
