import { z } from 'zod';
import { connect } from './client.ts';
import type { Output } from './output.ts';

const Listed = z.object({ dashboards: z.array(z.string()) });

/** The URLs of the dashboards in a running lab. */
export async function listDashboards(name: string): Promise<readonly string[]> {
  const lab = await connect(name);
  const { dashboards } = await lab.get('console/dashboards', Listed);
  return dashboards.map((dashboard) => `${lab.state.endpoint}/_lab/console/${encodeURIComponent(dashboard)}`);
}

export async function showAddresses(name: string, output: Output): Promise<void> {
  const dashboards = await listDashboards(name);
  for (const url of dashboards) output.line(url);
  if (dashboards.length === 0) output.note('There are no dashboards yet. Deploy a stack: npm run lab -- deploy');
}
