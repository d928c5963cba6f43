import { createHash } from 'node:crypto';
import { parse } from 'yaml';
import { z } from 'zod';
import type { Mount, ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';

export const NAMESPACE = 'com.docker.stack.namespace';

const PAIRS = z
  .union([
    z.record(z.string(), z.coerce.string()),
    z.array(z.string()).transform((all) => Object.fromEntries(all.map((one) => one.split(/=(.*)/s, 2)))),
  ])
  .default({});

const SHORT_MOUNT = z.string().transform((text) => {
  // Docker takes one letter before a colon for a Windows drive.
  const [first = '', second, mode] = text.match(/(?:[a-z]:)?[^:]+/gi) ?? [];
  return {
    type: 'volume',
    source: second === undefined ? '' : first,
    target: second ?? first,
    read_only: mode === 'ro',
  };
});
const MOUNT = z.strictObject({
  type: z.enum(['volume', 'tmpfs']),
  source: z.string().default(''),
  target: z.string(),
  read_only: z.boolean().default(false),
});
const GIGABYTES = z
  .string()
  .regex(/^\d+G$/)
  .transform((text) => Number.parseInt(text, 10) * 2 ** 30);
/** Seconds or minutes, as nanoseconds. */
const DURATION = z
  .string()
  .regex(/^\d+[sm]$/)
  .transform((text) => Number.parseInt(text, 10) * (text.endsWith('m') ? 60e9 : 1e9))
  .optional();
const VOLUME = z.strictObject({ name: z.string().optional(), external: z.boolean().optional(), labels: PAIRS });

/** Strict, so that the model never ignores what the product sends. */
const FILE = z.strictObject({
  version: z.string().optional(),
  services: z.record(
    z.string(),
    z.strictObject({
      image: z.string(),
      hostname: z.string().optional(),
      command: z.array(z.string()).optional(),
      environment: PAIRS,
      healthcheck: z.strictObject({ test: z.array(z.string()), interval: DURATION, start_period: DURATION }).optional(),
      ports: z.tuple([z.string().regex(/^(\d+:)?\d+$/)]).optional(),
      stop_grace_period: z.literal('10m').optional(),
      /** Docker ignores it. */
      depends_on: z.unknown().optional(),
      /** The model has no networks, no users, and no read-only files. */
      user: z.unknown().optional(),
      configs: z.unknown().optional(),
      networks: z.unknown().optional(),
      volumes: z.array(z.union([SHORT_MOUNT, MOUNT])).default([]),
      deploy: z
        .strictObject({
          replicas: z.number().default(1),
          labels: PAIRS,
          update_config: z
            .strictObject({ order: z.literal('stop-first'), failure_action: z.literal('pause').optional() })
            .optional(),
          restart_policy: z.strictObject({ condition: z.enum(['none', 'on-failure']) }).optional(),
          resources: z.strictObject({ reservations: z.strictObject({ memory: GIGABYTES }) }).optional(),
          placement: z.strictObject({ constraints: z.array(z.string()).default([]) }).prefault({}),
        })
        .prefault({}),
    }),
  ),
  configs: z.unknown().optional(),
  volumes: z.record(z.string(), VOLUME.nullable()).nullish(),
});

export const digestOf = (content: string): string => `sha256:${createHash('sha256').update(content).digest('hex')}`;
export const withoutDigest = (image: string): string => image.replace(/@.*/, '');

/**
 * The specs that `docker stack deploy` makes of a file. Source: github.com/docker/cli, cli/compose/convert
 * @param isInRegistry Docker adds a digest to these images
 */
export function specsOf(stack: string, compose: string, isInRegistry: (image: string) => boolean): ServiceSpec[] {
  const file = FILE.parse(parse(compose, { version: '1.1' }));
  const mountOf = ({ type, source, target, read_only }: z.output<typeof SHORT_MOUNT>): Mount => {
    const mount = { Type: type, Target: target, ...(read_only && { ReadOnly: true }) };
    if (source === '') return mount;
    const volume = file.volumes?.[source];
    if (volume === undefined) throw new Error(`undefined volume "${source}"`);
    if (volume?.external) return { ...mount, Source: volume.name ?? source, VolumeOptions: {} };
    const Labels = { ...volume?.labels, [NAMESPACE]: stack };
    return { ...mount, Source: volume?.name ?? `${stack}_${source}`, VolumeOptions: { Labels } };
  };
  return Object.entries(file.services).map(
    ([name, { image, command, hostname, healthcheck, environment, volumes, deploy, ports, stop_grace_period }]) => ({
      Name: `${stack}_${name}`,
      Labels: { ...deploy.labels, 'com.docker.stack.image': image, [NAMESPACE]: stack },
      TaskTemplate: {
        ContainerSpec: {
          Image: isInRegistry(image) ? `${image}@${digestOf(image)}` : image,
          Labels: { [NAMESPACE]: stack },
          Env: Object.entries(environment).map((pair) => pair.join('=')),
          Mounts: volumes.map(mountOf),
          ...(command && { Args: command }),
          ...(hostname !== undefined && { Hostname: hostname }),
          ...(stop_grace_period && { StopGracePeriod: 600e9 }),
          ...(healthcheck && {
            Healthcheck: {
              Test: healthcheck.test,
              ...(healthcheck.interval && { Interval: healthcheck.interval }),
              ...(healthcheck.start_period && { StartPeriod: healthcheck.start_period }),
            },
          }),
        },
        ...(deploy.resources && { Resources: { Reservations: { MemoryBytes: deploy.resources.reservations.memory } } }),
        ...(deploy.restart_policy && { RestartPolicy: { Condition: deploy.restart_policy.condition } }),
        Placement: { Constraints: deploy.placement.constraints },
      },
      Mode: { Replicated: { Replicas: deploy.replicas } },
      ...(deploy.update_config && {
        UpdateConfig: { Order: deploy.update_config.order, FailureAction: deploy.update_config.failure_action },
      }),
      EndpointSpec: ports ? { Ports: [parsePort(ports[0])] } : {},
    }),
  );
}

function parsePort(text: string) {
  const [TargetPort = 0, PublishedPort] = text.split(':').map(Number).toReversed();
  return { Protocol: 'tcp', TargetPort, ...(PublishedPort && { PublishedPort }), PublishMode: 'ingress' };
}
