import { parse } from 'yaml';
import * as z from 'zod';
import { imageOf, type ServiceSpec } from '../../../lib/services/docker/service-spec.ts';

/** One commit of the app. */
export interface Version {
  readonly number: number;
  /** The tag of its image has this word. @default it works */
  readonly flaw?: 'crashes' | 'slow' | 'migration-fails' | 'migration-is-long' | undefined;
  /** A second database, whose import takes minutes. @default false */
  readonly hasSearch?: boolean;
}

export const imageFor = ({ number, flaw }: Version): string => `app:${number}${flaw ? `-${flaw}` : ''}`;

/** @param hasStep whether a release step migrates, instead of a service */
export function composeOf(version: Version, hasStep: boolean): string {
  const image = imageFor(version);
  const healthcheck = { test: ['CMD', 'check'] };
  const [db, done] = [{ condition: 'service_healthy' }, { condition: 'service_completed_successfully' }];
  const step = { deploy: { labels: { 'everswarm.release': './migrate' } }, depends_on: { db, seed: done } };
  const services = {
    db: { image: 'store:1', healthcheck, volumes: ['data:/data'] },
    seed: { image: 'seed:1', depends_on: { db } },
    ...(!hasStep && { migrate: { image, depends_on: { db, seed: done } } }),
    web: { image, healthcheck, ...(hasStep ? step : { depends_on: { migrate: done } }) },
    worker: { image, depends_on: { db: { ...db, restart: true } } },
    ...(version.hasSearch && { search: { image: 'store:1', healthcheck, volumes: ['index:/data'] } }),
  };
  return JSON.stringify({ services, volumes: { data: null, ...(version.hasSearch && { index: null }) } });
}

/** What a task does. `seconds`: until it is healthy, fails, or has done its `work` in the database. */
export function lifeOf(spec: ServiceSpec) {
  const [name, image] = [spec.Name?.split('_')[1] ?? '', imageOf(spec)];
  const migrates = name === 'migrate' || name.includes('-once-');
  const has = (flaw: Version['flaw']): boolean => image.endsWith(`-${flaw}`);
  return {
    work: migrates ? image : name === 'seed' ? 'seed' : undefined,
    seconds: migrates && has('migration-is-long') ? 100 : name === 'web' && has('slow') ? 70 : name === 'db' ? 4 : 2,
    importSeconds: name === 'search' ? 150 : 6,
    fails: migrates ? has('migration-fails') : name === 'web' && has('crashes'),
  };
}

const SERVICE = z.object({
  image: z.string(),
  healthcheck: z.object({ test: z.array(z.string()) }).optional(),
  volumes: z.array(z.string()).optional(),
  deploy: z.object({ labels: z.record(z.string(), z.string()).default({}) }).prefault({}),
});

/** What `docker stack deploy` makes of such a file. */
export function specsOf(stack: string, compose: string): ServiceSpec[] {
  const Labels = { 'com.docker.stack.namespace': stack };
  const services = z.record(z.string(), SERVICE).parse(parse(compose).services);
  return Object.entries(services).map(([name, { image, healthcheck, volumes, deploy }]) => {
    const Mounts = volumes?.map((text) => {
      const [source, Target] = text.split(':');
      return { Type: 'volume', Source: `${stack}_${source}`, Target, VolumeOptions: { Labels } };
    });
    return {
      Name: `${stack}_${name}`,
      Labels: { ...deploy.labels, ...Labels },
      TaskTemplate: { ContainerSpec: { Image: image, Mounts, Healthcheck: healthcheck && { Test: healthcheck.test } } },
      Mode: { Replicated: { Replicas: 1 } },
    };
  });
}
