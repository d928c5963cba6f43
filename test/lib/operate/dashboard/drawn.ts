import { XMLParser } from 'fast-xml-parser';
import type { EventRecord } from '../../../../lib/aws/store/events.ts';
import type { ClusterStatus } from '../../../../lib/aws/store/status.ts';
import type { MachineOrder, Pause } from '../../../../lib/cluster/records.ts';
import { buildConsoleView, type ViewOptions } from '../../../../lib/operate/dashboard/console-view.ts';
import { renderConsole } from '../../../../lib/operate/dashboard/render.ts';
import { buildClusterOverview } from '../../../../lib/operate/overview/overview.ts';
import { withServices } from '../../../../lib/operate/services/with-services.ts';
import { readSituation } from '../../../../lib/operate/situation.ts';
import type { TestCluster } from '../../../support/cluster.ts';
import { createOperateWorld } from '../world.ts';

export const ENDPOINT = 'arn:aws:lambda:us-east-1:123456789012:function:orders';

/** Draws the widget for a test cluster. Returns its view and its HTML. */
export async function drawn(
  cluster: TestCluster,
  options: {
    readonly events?: readonly EventRecord[];
    readonly ask?: boolean;
    readonly status?: ClusterStatus;
    readonly pause?: Pause;
    readonly order?: MachineOrder;
    /** Lines of the document `services`. */
    readonly services?: readonly string[];
  } = {},
) {
  const { operator, store, services, write } = await createOperateWorld(cluster);
  const { status } = options;
  if (status !== undefined) await write((lease) => store.putStatus(lease, status));
  services.push(...(options.services ?? []));
  await store.setPause(options.pause);
  if (options.order !== undefined) await store.setOrder(options.order.instanceId, options.order);
  const situation = await withServices(operator, await readSituation(operator, { ask: options.ask ?? true }));
  const shown: ViewOptions = {
    viewer: { theme: 'light', utcOffset: 120, timeZone: 'Local timezone' },
    endpoint: ENDPOINT,
    notice: undefined,
  };
  const view = buildConsoleView(buildClusterOverview(situation), options.events ?? [], shown);
  return { view, html: renderConsole(view) };
}

export interface Element {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  /** Its text, including that of its children. */
  readonly text: string;
}

/** Parses a page and returns all elements, including any that hostile text has created. */
export function elementsOf(html: string): readonly Element[] {
  const parser = new XMLParser({
    preserveOrder: true,
    ignoreAttributes: false,
    attributeNamePrefix: '',
    parseTagValue: false,
    htmlEntities: true,
    unpairedTags: ['input', 'br'],
  });
  const found: Element[] = [];
  const walk = (nodes: unknown): string => {
    if (!Array.isArray(nodes)) return '';
    return nodes
      .map((node: Record<string, unknown>) => {
        if ('#text' in node) return String(node['#text']);
        const [name = ''] = Object.keys(node).filter((key) => key !== ':@');
        const attributes = Object.fromEntries(
          Object.entries(node[':@'] ?? {}).map(([key, value]): [string, string] => [key, String(value)]),
        );
        const place = found.length;
        const text = walk(node[name]);
        found.splice(place, 0, { name, attributes, text });
        return text;
      })
      .join('');
  };
  walk(parser.parse(html));
  return found;
}
