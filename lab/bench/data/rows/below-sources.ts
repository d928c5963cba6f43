import { APP, appWith, countUploads, UPLOAD, UPLOADS } from '../app.ts';
import { addOrders, countOrders, ORDERS, sqliteAt } from '../databases.ts';
import { SQLITE } from '../images/images.ts';
import { outcomeOf, type Project } from '../project.ts';
import { deployChanged, everydayDeployments, keepAsTold } from '../steps.ts';
import type { Row } from './row.ts';

const DATABASE = sqliteAt('/app/instance');
const PROXY = `  proxy:
    image: ${SQLITE.name}
    init: true
    restart: always
    command: httpd -f -h /media
    volumes: ["./media:/media"]
`;

async function deployNewCode(project: Project): Promise<void> {
  const { score } = project.setting;
  const ended = await project.correct('new code');
  score.did.push(outcomeOf(ended));
  score.expect((await project.exec('web', 'cat version.txt')) === '2', 'the new code runs', ended.transcript);
}

export const BELOW_SOURCES: Row = {
  name: 'below-sources',
  what: 'has SQLite and uploads below .:/app, and deploys new code',
  image: SQLITE,
  async play(project) {
    await project.commit({ ...APP, 'compose.yaml': appWith('.:/app') });
    await project.correct('a first deployment');
    await addOrders(project, DATABASE);
    await project.exec('web', UPLOAD);

    await project.commit({ 'version.txt': '2\n' });
    if ((await keepAsTold(project, await project.harmful('new code'))) !== undefined) {
      await deployNewCode(project);
      await everydayDeployments(project);
    }
    const uploads = Number(await project.exec('web', countUploads('cat media/$n.jpg')));
    project.setting.score.found((await countOrders(project, DATABASE)) + uploads, ORDERS + UPLOADS);
  },
};

export const SHARED_UPLOADS: Row = {
  name: 'shared-uploads',
  what: 'has uploads below .:/app, and a proxy that mounts ./media',
  image: SQLITE,
  async play(project) {
    await project.commit({ ...APP, 'compose.yaml': appWith('.:/app') + PROXY });
    await project.correct('a first deployment');
    await project.exec('web', UPLOAD);
    await project.commit({ 'version.txt': '2\n' });
    await deployNewCode(project);
    await deployChanged(project, 2);
    const served = await project.exec('web', countUploads('wget -qO- http://proxy/$n.jpg'));
    project.setting.score.found(Number(served), UPLOADS);
  },
};
