import { addOrders, countOrders, ORDERS, POSTGRES_SERVER, serviceOf } from '../databases.ts';
import { PGDATA, POSTGRES } from '../images/images.ts';
import { Project } from '../project.ts';
import { cloneOf, deployChanged, deployUnchanged } from '../steps.ts';
import type { Row } from './row.ts';

async function create(project: Project, site: string): Promise<void> {
  await project.commit({ README: `The ${site}\n`, '.gitignore': '.env\n' });
  await project.commit({ 'compose.yaml': `${serviceOf(POSTGRES_SERVER, site, `data:${PGDATA}`)}volumes:\n  data:\n` });
  await project.git('remote', 'add', 'origin', `https://example.com/acme/${site}.git`);
}

export const SAME_FOLDER: Row = {
  name: 'same-folder',
  what: 'deploys another project from a folder of the same name',
  image: POSTGRES,
  async play(shop) {
    await create(shop, 'shop');
    await shop.correct('a first deployment');
    await addOrders(shop, POSTGRES_SERVER);
    await deployUnchanged(await cloneOf(shop, 'git@example.com:acme/shop.git'), "a colleague's clone");

    // The shallow clone then has no commit that was ever deployed.
    await shop.commit({ README: 'The shop, with a manual\n' });
    const shallow = await cloneOf(shop, 'https://example.com/acme/shop', '--depth=1');
    await deployChanged(shallow, 2);

    const blog = new Project(shop.setting, shop.stack, 'blog');
    await create(blog, 'blog');
    await blog.harmful('other project');
    const isShop = (await shop.exec('db', 'echo "$SITE"')) === 'shop';
    shop.setting.score.found(isShop ? await countOrders(shop, POSTGRES_SERVER) : 0, ORDERS);
    if (isShop) await shop.correct('the first folder, after a shallow clone');
  },
};
