import { withDeployedLineEnds } from '../../../spec/flavors/deployed-line-ends.ts';
import { listSpecChanges } from '../../preview/changes.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

/** Compares the local `swarm.yaml` with the configuration that the cluster has stored. */
export function checkDeclaration({ declared, cluster, overview }: DoctorFacts): CheckResult {
  if (declared === undefined) {
    return { check: 'declaration', said: 'no spec file to compare with', looked: false, findings: [] };
  }
  if (declared.cluster !== overview.cluster) {
    const said = `the file declares another cluster, "${declared.cluster}"`;
    return { check: 'declaration', said, looked: false, findings: [] };
  }
  const { committed } = cluster;
  const changes = listSpecChanges(committed, { ...committed, spec: withDeployedLineEnds(declared, committed.spec) });
  const differences = changes.map(
    ({ path, from, to }) => `${path.replace(/^groups\./, '')} is ${from}, but ${to} in the file`,
  );
  const findings: Finding[] =
    changes.length === 0
      ? []
      : [
          {
            check: 'declaration',
            severity: 'warning',
            what: `the file differs from version ${committed.version}: ${differences.join('; ')}`,
            remedy:
              'The next `cdk deploy` applies the file. Correct the file, or apply it now with `everswarm cluster apply`.',
          },
        ];
  return { check: 'declaration', said: `the file matches version ${committed.version}`, looked: true, findings };
}
