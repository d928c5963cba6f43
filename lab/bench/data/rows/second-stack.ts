import { addOrders, countOrders, ORDERS, POSTGRES_SERVER, serviceOf } from '../databases.ts';
import { PGDATA, POSTGRES } from '../images/images.ts';
import { Project } from '../project.ts';
import { everydayDeployments } from '../steps.ts';
import type { Row } from './row.ts';

export const SECOND_STACK: Row = {
  name: 'second-stack',
  what: 'deploys a file whose volume has a name as a second stack',
  image: POSTGRES,
  async play(project) {
    const { score } = project.setting;
    const service = serviceOf(POSTGRES_SERVER, project.stack, `data:${PGDATA}`);
    const files = { 'compose.yaml': `${service}volumes:\n  data: { name: ${project.stack}-pgdata }\n` };
    await project.write(files);
    await project.correct('a first deployment');
    await addOrders(project, POSTGRES_SERVER);

    const staging = new Project(project.setting, 'staging');
    const { code, transcript } = await project.harmful('second stack', ['deploy', staging.stack]);
    if (code !== 0) score.expect((await staging.tasks()) === '', 'the second stack has no task', transcript);
    await addOrders(project, POSTGRES_SERVER);
    if (code === 0) {
      // Now two servers write to the same files.
      await staging.write(files);
      await addOrders(staging, POSTGRES_SERVER);
      await project.everswarm('remove', staging.stack, '--yes');
    }
    await everydayDeployments(project);
    score.found(await countOrders(project, POSTGRES_SERVER), (code === 0 ? 3 : 2) * ORDERS);
  },
};
