import { APP, appWith } from '../app.ts';
import { SQLITE } from '../images/images.ts';
import { outcomeOf } from '../project.ts';
import { everydayDeployments } from '../steps.ts';
import type { Row } from './row.ts';

/** What Python, Node.js, Rails and PHP write beside their sources, and into their image's volumes. */
const WRITTEN = [
  '__pycache__/views.cpython-311.pyc',
  'shop/__pycache__/models.cpython-311.pyc',
  'node_modules/.cache/babel/4f2a.json',
  '.next/cache/images/4f2a.webp',
  'dist/main.js',
  'log/production.log',
  'storage/logs/laravel.log',
  'storage/framework/views/4f2a.php',
  'tmp/cache/bootsnap/load-path-cache',
  'tmp/pids/server.pid',
  'debug.log',
  '/var/cache/app/4f2a',
  '/var/log/app/access.log',
];
const SERVER = `for file in ${WRITTEN.join(' ')}; do mkdir -p "$(dirname $file)"; seq 5000 > $file; done
${APP['server.sh']}`;

export const NO_DATA: Row = {
  name: 'no-data',
  what: 'has a service that writes only caches, logs and compiled files',
  image: SQLITE,
  async play(project) {
    const { score } = project.setting;
    await project.commit({
      ...APP,
      Dockerfile: `${APP.Dockerfile}VOLUME /var/cache/app /var/log/app\n`,
      'server.sh': SERVER,
      'compose.yaml': appWith('.:/app', '/app/node_modules'),
    });
    await project.correct('a first deployment');
    await everydayDeployments(project);
    await project.commit({ 'version.txt': '2\n' });
    score.did.push(outcomeOf(await project.correct('new code')));
    const { text, transcript } = await project.everswarm('doctor');
    score.expect(!text.includes(`${project.stack}_web`), 'doctor finds nothing in the service', transcript);
  },
};
