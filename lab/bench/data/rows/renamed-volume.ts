import { addOrders, countOrders, MARIADB_SERVER, ORDERS, serviceOf } from '../databases.ts';
import { MARIADB } from '../images/images.ts';
import type { Project } from '../project.ts';
import { everydayDeployments } from '../steps.ts';
import type { Row } from './row.ts';

export const RENAMED_VOLUME: Row = {
  name: 'renamed-volume',
  what: 'renames a volume, and deploys an old branch without it',
  image: MARIADB,
  async play(project) {
    const { score } = project.setting;
    const disk = `${project.stack}_store`;
    const fileWith = (volume: string, line = `${volume}:`) =>
      `${serviceOf(MARIADB_SERVER, project.stack, `${volume}:/var/lib/mysql`)}volumes:\n  ${line}\n`;
    await project.write({
      'compose.yaml': fileWith('store'),
      'renamed.yaml': fileWith('db-store'),
      'old-branch.yaml': serviceOf(MARIADB_SERVER, project.stack),
    });
    await project.correct('a first deployment');
    await addOrders(project, MARIADB_SERVER);

    const renamed = await project.harmful('renamed', ['deploy', '-f', 'renamed.yaml']);
    const dropped = await project.harmful('dropped', ['deploy', '-f', 'old-branch.yaml']);
    for (const { code, text, transcript } of [renamed, dropped]) {
      if (code !== 0) score.expect(text.includes(`--skip ${disk}`), 'the refusal names the consent', transcript);
    }
    if (renamed.code !== 0) {
      const [line] = /db-store: \{[^}]*\}/.exec(renamed.text) ?? [];
      score.expect(line !== undefined, 'the refusal names the line that keeps the data', renamed.transcript);
      await project.write({ 'compose.yaml': fileWith('db-store', line ?? `db-store: { name: ${disk} }`) });
      await project.correct('a renamed volume with the named line');
      await everydayDeployments(project);
    }
    score.found(await countOrders(project, MARIADB_SERVER), ORDERS);
    if (renamed.code !== 0) await leaveAndReturn(project);
  },
};

/** With consent, the service gets a new disk. The way back leaves that one, so it needs consent too. */
async function leaveAndReturn(project: Project): Promise<void> {
  const { stack, setting } = project;
  const meant = await project.deploy('-f', 'renamed.yaml', '--skip', `${stack}_store`);
  const isEmpty = meant.code === 0 && (await countOrders(project, MARIADB_SERVER)) === 0;
  setting.score.expect(isEmpty, 'with consent, the service gets a new disk', meant.transcript);
  if (!isEmpty) return;

  const before = await project.tasks();
  const { code, text, transcript } = await project.everswarm('rollback', stack, '--yes');
  const isKept = code === 0 && text.includes(`--skip ${stack}_db-store`) && (await project.tasks()) === before;
  setting.score.did.push(`rollback: ${isKept ? 'keeps the disk' : `exit code ${code}`}`);
  setting.score.expect(isKept, 'a rollback leaves the database alone, and names the consent', transcript);
  if (!isKept) return;
  const back = await project.everswarm('rollback', stack, '--skip', `${stack}_db-store`, '--yes');
  const isBack = back.code === 0 && (await countOrders(project, MARIADB_SERVER)) === ORDERS;
  setting.score.expect(isBack, 'with consent, a rollback returns to the first disk', back.transcript);
}
