import type { DiskUse } from '../../../aws/store/inventory.ts';
import { remark } from '../../../base/text/remarks.ts';
import { storesFullHostName, withTaskSuffix } from '../../docker/host-names.ts';
import { collectVolumesWithData } from '../../model/volume-facts.ts';
import { asLine, asNews, type PlanFindings } from '../findings.ts';
import { listDataDiskMounts } from '../inventory/describe-service.ts';
import { listTaggedUses } from '../inventory/disk-tags.ts';
import type { PlannedService, RuleContext } from '../rule.ts';

interface ChosenHostName {
  readonly hostname: string;
  readonly findings: PlanFindings;
}

/**
 * Safety 34: chooses the host name of a service that is new or gets its first disk. The name has a suffix, such as
 * `db.task`, unless that could hide data which was stored under the name `db`.
 */
export function chooseDiskHostName(service: PlannedService, context: RuleContext): ChosenHostName {
  const { name, spec } = service;
  // templates/everswarm/terminal/once.py derives the same host name, so the two must stay in step.
  const plain = name.replaceAll(/[_.]/g, '-');
  const suffixed = withTaskSuffix(plain);
  if (suffixed === plain) return announce(plain);

  const volumes = listExistingDisks(service, context);
  const formerUses = volumes.flatMap((volume) => listFormerUses(name, volume, context));
  const [lastUse] = formerUses;
  if (lastUse !== undefined && !lastUse.hasTaskSuffix) {
    const line = `keeps \`hostname: ${plain}\`, because the data on its disk may be stored under that name`;
    return { hostname: plain, findings: [asLine(line)] };
  }
  if (lastUse === undefined && storesFullHostName(spec)) return announce(plain);
  const hasAlwaysHadSuffix = lastUse !== undefined && formerUses.every((use) => use.hasTaskSuffix);
  if (volumes.length === 0 || hasAlwaysHadSuffix) return announce(suffixed);
  const advice =
    `${name} gets the host name ${suffixed}, and has data in ${volumes.join(' and ')} already. ` +
    `If its program has stored that data under the host name ${plain}, add \`hostname: ${plain}\` to the service`;
  return { hostname: suffixed, findings: [asNews(advice)] };
}

function announce(hostname: string): ChosenHostName {
  return { hostname, findings: [asLine(remark('keepsHostName', `keeps the host name ${hostname}`))] };
}

function listExistingDisks({ spec }: PlannedService, { cluster }: RuleContext): readonly string[] {
  const withData = cluster.volumes && collectVolumesWithData(cluster.volumes);
  const volumes = new Set(listDataDiskMounts(spec).map(({ volume }) => volume));
  return [...volumes].filter((volume) => withData?.has(volume));
}

/** Lists how a service of this name has used a disk: first by the stack's record, and then by the data's own tag. */
function listFormerUses(name: string, volume: string, { inventory, cluster }: RuleContext): readonly DiskUse[] {
  const recorded = inventory.record?.disks.find((disk) => disk.volume === volume)?.uses ?? [];
  return [...recorded, ...listTaggedUses(volume, cluster.volumes)].filter(({ service }) => service === name);
}
