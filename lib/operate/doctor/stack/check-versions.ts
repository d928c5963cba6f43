import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

/** Compares the version of the cluster's controller with that of this command. */
export function checkVersions({ versions }: Pick<DoctorFacts, 'versions'>): CheckResult {
  const { cluster, command } = versions;
  if (cluster === undefined) {
    const said = `this command is ${command}, and the controller has reported no version`;
    return { check: 'versions', said, looked: false, findings: [] };
  }
  const said = `the cluster has Everswarm ${cluster}, and this command is ${command}`;
  if (cluster === command) return { check: 'versions', said, looked: true, findings: [] };
  const { risk, step } = isOlderVersion(cluster, command)
    ? {
        risk: 'the cluster lacks the newer repairs and features',
        step: 'Update the project with `everswarm init --update`, and run `npx cdk deploy`',
      }
    : {
        risk: '`deploy` and other commands may fail',
        step: `Install ${cluster}, or use the project's copy: \`node .everswarm/run.mjs\``,
      };
  const finding: Finding = {
    check: 'versions',
    severity: 'warning',
    what: `${said}. They don't fit, so ${risk}`,
    remedy: `${step}. See \`everswarm docs updates\`.`,
  };
  return { check: 'versions', said, looked: true, findings: [finding] };
}

function isOlderVersion(version: string, otherVersion: string): boolean {
  // A prerelease such as 1.0.0-rc.1 is older than the release 1.0.0, although it sorts after it as text.
  if (version.startsWith(`${otherVersion}-`)) return true;
  if (otherVersion.startsWith(`${version}-`)) return false;
  return version.localeCompare(otherVersion, 'en', { numeric: true }) < 0;
}
