import { withDeployedLineEnds } from '../../../spec/flavors/deployed-line-ends.ts';
import type { FieldChange } from '../../preview/change-preview.ts';
import { listSpecChanges } from '../../preview/changes.ts';
import { changeRefusals } from '../../preview/refusals.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

function chooseRemedy(changes: readonly FieldChange[]): string {
  const refusals = changeRefusals(changes);
  const impossible = refusals.find(({ code }) => code === 'fixed');
  if (impossible !== undefined) return impossible.remedy;
  if (refusals.length > 0) return 'Correct the file, or apply it with `npx cdk deploy`.';
  return 'The next `cdk deploy` applies the file. Correct the file, or apply it now with `everswarm cluster apply`.';
}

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
  const remedy = chooseRemedy(changes);
  const findings: Finding[] =
    changes.length === 0
      ? []
      : [
          {
            check: 'declaration',
            severity: 'warning',
            what: `the file differs from version ${committed.version}: ${differences.join('; ')}`,
            remedy,
          },
        ];
  return { check: 'declaration', said: `the file matches version ${committed.version}`, looked: true, findings };
}
