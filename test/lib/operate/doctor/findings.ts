import assert from 'node:assert/strict';
import type { FiringAlarm } from '../../../../lib/aws/alarms.ts';
import { EVERSWARM_VERSION } from '../../../../lib/base/version.ts';
import type { Wait } from '../../../../lib/cluster/input.ts';
import type { CertificateSeen } from '../../../../lib/operate/addresses/certificate.ts';
import type { FindHost } from '../../../../lib/operate/addresses/dns-records.ts';
import { runChecks } from '../../../../lib/operate/doctor/doctor.ts';
import { gatherFacts } from '../../../../lib/operate/doctor/facts.ts';
import { CHECKS, type CheckName, type CheckResult, type Finding } from '../../../../lib/operate/doctor/finding.ts';
import { checkData } from '../../../../lib/services/commands/check-data.ts';
import type { ClusterSpec } from '../../../../lib/spec/spec.ts';
import { instanceOf, type TestCluster, wholeCluster } from '../../../support/cluster.ts';
import { answered, probeOf } from '../../../support/cluster-answers.ts';
import { createOperateWorld, type OperateWorld } from '../world.ts';

/** A whole cluster in which every machine has enough free space. */
export function healthyCluster(): TestCluster {
  const cluster = wholeCluster();
  for (const [id, outcome] of cluster.probes ?? []) {
    if (outcome.kind === 'answered') cluster.probes?.set(id, answered({ ...outcome.probe, freeBytes: 20 * 2 ** 30 }));
  }
  return cluster;
}

/** Makes the controller report its status now. */
export async function reportStatus(
  { store, clock, write }: OperateWorld,
  notWholeSince?: number,
  waiting: readonly Wait[] = [],
): Promise<void> {
  const status = { whole: notWholeSince === undefined, at: clock.now(), notWholeSince, fence: 1, specVersion: 1 };
  await write((lease) => store.putStatus(lease, { ...status, version: EVERSWARM_VERSION, held: [], waiting }));
}

interface Options {
  readonly alarms?: () => Promise<readonly FiringAlarm[]>;
  readonly declared?: ClusterSpec;
  readonly certificate?: CertificateSeen;
  readonly findHost?: FindHost;
  readonly before?: (world: OperateWorld) => Promise<unknown> | unknown;
}

/** All findings except the recommendation about workloads, which most test clusters get. */
export async function findings(cluster: TestCluster, options?: Options): Promise<readonly Finding[]> {
  return (await allFindings(cluster, options)).filter(({ check }) => check !== 'workloads');
}

export async function runDoctor(cluster: TestCluster, options: Options = {}): Promise<readonly CheckResult[]> {
  const world = await createOperateWorld(cluster);
  await reportStatus(world);
  await options.before?.(world);
  const { alarms = async () => [], declared, certificate, findHost = async () => undefined } = options;
  const seeCertificate = async () => certificate;
  const checked = runChecks(
    await gatherFacts(world.operator, { alarms, declared, checkData, seeCertificate, findHost }),
  );
  assert.deepEqual(
    checked.map(({ check }) => check).filter((check) => check !== 'credentials' && check !== 'watchdog'),
    [...CHECKS],
  );
  return checked;
}

export async function allFindings(cluster: TestCluster, options: Options = {}): Promise<readonly Finding[]> {
  const checked = await runDoctor(cluster, options);
  // No test cluster declares `notify`.
  return checked.flatMap((one) => (one.check === 'listeners' ? [] : one.findings));
}

/** The only finding, with `is` in the form `check severity`. */
export async function only(
  cluster: TestCluster,
  options?: Options,
): Promise<{ readonly is: string; readonly text: string }> {
  const found = await findings(cluster, options);
  assert.equal(found.length, 1, found.map(({ what }) => what).join(' | '));
  const [{ check, severity, what, remedy } = { check: '', severity: '', what: '', remedy: '' }] = found;
  return { is: `${check} ${severity}`, text: `${what} → ${remedy}` };
}

export async function expect(
  is: `${CheckName} ${Finding['severity']}`,
  text: RegExp,
  cluster: TestCluster,
  options?: Options,
) {
  const found = await only(cluster, options);
  assert.equal(found.is, is);
  assert.match(found.text, text);
}

/** Changes what a machine answers. */
export function change(cluster: TestCluster, id: string, part: Partial<ReturnType<typeof probeOf>>): TestCluster {
  cluster.probes?.set(id, answered({ ...probeOf(instanceOf(cluster, id)), freeBytes: 20 * 2 ** 30, ...part }));
  return cluster;
}
