import { architectureOf } from '../../spec/groups/instance-type.ts';
import { describeProcessorRisk, describeZoneRisk } from '../../spec/groups/layout-risks.ts';
import { listBackupChangeRisks } from '../../spec/settings/backup-risks.ts';
import { describeOwnRegionRisk } from '../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../spec/settings/disks.ts';
import { zoneOf } from '../../spec/settings/network.ts';
import type { CommittedSpec } from '../../spec/spec.ts';
import type { ChangePreview, GroupLayout } from './change-preview.ts';

/**
 * Lists each group's availability zones and processor after a change of `swarm.yaml`, and warns of the change's risks,
 * such as another processor or fewer backups.
 */
export function describeLayout(
  before: CommittedSpec,
  { spec, deployment }: CommittedSpec,
): Pick<ChangePreview, 'layout' | 'warnings'> {
  // An additional zone gets a number for now, because only the next deployment chooses its name.
  const zoneName = (index = 0) => deployment.subnets[index]?.zone ?? `zone ${index + 1}`;
  const layout = Object.entries(spec.groups).map(([group, { instanceType, allocation }]): GroupLayout => {
    const places =
      allocation.kind === 'logicalIds'
        ? allocation.logicalIds.map((logicalId) => ({ logicalId, zone: zoneName(zoneOf(spec.network, logicalId)) }))
        : Array.from({ length: spec.network.zones }, (_, index) => ({ zone: zoneName(index) }));
    return { group, instanceType, processor: architectureOf(instanceType), places };
  });
  const region = deployment.subnets[0]?.zone.replace(/[a-z]$/, '');
  const risks = [
    describeZoneRisk(spec, before.spec),
    describeProcessorRisk(spec, before.spec),
    ...listBackupChangeRisks(before.spec, spec, deployment),
    describeOwnRegionRisk(diskBackupOf(spec), region),
  ];
  return { layout, warnings: risks.filter((risk) => risk !== undefined) };
}
