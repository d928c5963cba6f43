import { withDiagnosis } from './diagnosed.ts';
import type { DoctorFacts } from './facts.ts';
import type { CheckResult } from './finding.ts';
import { checkBackupCoverage } from './machines/check-backups.ts';
import { checkImages } from './machines/check-images.ts';
import { checkDockerEngines, checkMachines, checkQuorum } from './machines/check-machines.ts';
import { checkNetwork } from './machines/check-network.ts';
import { checkStrangers } from './machines/check-strangers.ts';
import { checkTaggedInstances } from './machines/check-tagged-instances.ts';
import { checkTokens } from './machines/check-tokens.ts';
import { checkWatchdogs } from './machines/check-watchdogs.ts';
import { checkCredentials } from './services/check-credentials.ts';
import { checkDisks } from './services/check-disks.ts';
import { checkServiceUrls } from './services/check-ingress.ts';
import { checkServices } from './services/check-services.ts';
import { checkWorkloads } from './services/check-workloads.ts';
import { checkAlarms } from './stack/check-alarms.ts';
import { checkAccess, checkController, checkLaunches, checkRollouts } from './stack/check-controller.ts';
import { checkDeclaration } from './stack/check-declaration.ts';
import { checkEbsKey } from './stack/check-ebs-key.ts';
import { checkListeners } from './stack/check-notify.ts';
import { checkParts } from './stack/check-parts.ts';
import { checkRoles } from './stack/check-roles.ts';
import { checkVersions } from './stack/check-versions.ts';

/** Runs all checks of `everswarm doctor`, in the order in which they are printed if nothing is wrong. */
export function runChecks(facts: DoctorFacts): readonly CheckResult[] {
  const results = [
    checkServices,
    checkAccess,
    checkController,
    checkParts,
    checkQuorum,
    checkMachines,
    checkRoles,
    checkStrangers,
    checkNetwork,
    checkServiceUrls,
    checkTaggedInstances,
    checkDockerEngines,
    checkWatchdogs,
    checkImages,
    checkWorkloads,
    checkDisks,
    () => facts.data,
    checkCredentials,
    checkBackupCoverage,
    () => facts.secrets ?? [],
    checkLaunches,
    checkEbsKey,
    checkRollouts,
    checkTokens,
    checkAlarms,
    checkListeners,
    checkDeclaration,
    checkVersions,
  ].flatMap((check) => check(facts));
  return withDiagnosis(results, facts.overview.findings);
}
