import type { LocalFiles } from '../../compose/local-files.ts';
import { type OwnProxy, recogniseProxy, socketOf } from '../../compose/proxies/recognise.ts';
import { labelsOfAll, routesOf } from '../../compose/proxies/routes.ts';
import { proxyFiles } from '../../compose/proxies/settings-files.ts';
import type { Fields } from '../../compose/tree.ts';
import { type ServiceFacts, serviceFacts } from '../compose-facts.ts';

export interface Judged extends ServiceFacts {
  /** `undefined` if it is no known proxy. */
  readonly proxy: OwnProxy | undefined;
  /** The files with its settings, without comments. Empty if only its image has them. */
  readonly settings: string;
}

/** The services with what the settings of the project's proxies say. Their routes get the guards from there, too. */
export async function withProxies(project: Fields, files: LocalFiles): Promise<readonly Judged[]> {
  const services = serviceFacts(project);
  const trees = services.map(({ tree }) => tree);
  const isForServices = services.some(({ routes }) => routes.some(({ isOnService }) => isOnService));
  const around = { labels: labelsOfAll(trees), hasSocket: trees.some(socketOf), isForServices };
  const found = await proxyFiles.gather?.(project, files, {}, '');
  const all = services.map((service) => {
    const own = found?.get(service.name);
    const settings = [...(own?.texts.values() ?? [])].join('\n').replace(/#.*/g, '');
    return { ...service, settings, proxy: own && recogniseProxy(service.tree, own, around) };
  });
  const proxies = all.flatMap(({ proxy }) => proxy ?? []);
  const middlewares = new Map([...around.labels, ...proxies.flatMap((proxy) => [...(proxy.middlewares ?? [])])]);
  return all.map((service) => ({
    ...service,
    routes: routesOf(service.tree, [], middlewares).map((route) => {
      const shared = proxies.flatMap(({ finds, guards }) => (finds?.proxy === route.proxy ? guards : []));
      return { ...route, guards: [...route.guards, ...shared] };
    }),
  }));
}
