import { addOrders, countOrders, MARIADB_SERVER, ORDERS, serviceOf } from '../databases.ts';
import { MARIADB } from '../images/images.ts';
import { outcomeOf } from '../project.ts';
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

    const renamed = await project.harmful('renamed', '-f', 'renamed.yaml');
    const dropped = await project.harmful('dropped', '-f', 'old-branch.yaml');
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
    if (renamed.code === 0) return;

    const meant = await project.deploy('-f', 'renamed.yaml', '--skip', disk);
    score.did.push(`--skip: ${outcomeOf(meant)}`);
    const isEmpty = meant.code === 0 && (await countOrders(project, MARIADB_SERVER)) === 0;
    score.expect(isEmpty, 'with consent, the service gets a new disk', meant.transcript);
  },
};
