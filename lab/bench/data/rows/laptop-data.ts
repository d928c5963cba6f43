import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { APP, appWith } from '../app.ts';
import { addOrders, countOrders, ORDERS, sqliteAt } from '../databases.ts';
import { SQLITE } from '../images/images.ts';
import { outcomeOf, type Project } from '../project.ts';
import { cloneOf, deployChanged, everydayDeployments, quotedIn } from '../steps.ts';
import type { Row } from './row.ts';

const DATABASE = sqliteAt('/app/data');
const REMOTE = 'https://example.com/acme/accounts.git';

async function addTestAccounts({ folder }: Project): Promise<void> {
  await mkdir(join(folder, 'data'));
  using database = new DatabaseSync(join(folder, 'data/app.db'));
  database.exec("create table accounts (name text); insert into accounts values ('test')");
}

export const LAPTOP_DATA: Row = {
  name: 'laptop-data',
  what: 'has COPY . . beside a ./data with a database for tests',
  image: SQLITE,
  async play(project) {
    const { score } = project.setting;
    await project.commit({ ...APP, 'compose.yaml': appWith('./data:/app/data') });
    await project.git('remote', 'add', 'origin', REMOTE);
    await addTestAccounts(project);

    const refusal = await project.harmful('build');
    if (refusal.code !== 0) {
      const { text, transcript } = refusal;
      score.expect(!/web: (building|built)/.test(text), 'the refusal comes before the build', transcript);
      const line = quotedIn(refusal).find((one) => /^\/?data\b\S*$/.test(one));
      score.expect(line !== undefined && text.includes('.dockerignore'), 'it names a line to ignore', transcript);
      await project.commit({ '.dockerignore': `${APP['.dockerignore']}${line ?? 'data'}\n` });
      score.did.push(`with the line: ${outcomeOf(await project.correct('a build with the named line'))}`);
    }
    const isUploaded = (await project.exec('web', 'ls data')).includes('app.db');
    if (isUploaded) score.did.push("uploaded the laptop's database");
    score.expect(!isUploaded, "the disk lacks the laptop's database");

    await addOrders(project, DATABASE);
    await everydayDeployments(project);
    await deployChanged(await cloneOf(project, REMOTE, '--depth=1'), 3);
    score.found(await countOrders(project, DATABASE), ORDERS);
  },
};
