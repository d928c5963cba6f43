/**
 * The content of the Docker config that stores a release: the services that ran before it, and those that it deploys
 * (`asked`).
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import { CONTAINER, containerOf, SERVICE_SPEC, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { RELEASE_SOURCE, type ReleaseSource } from '../../project/source/release-source.ts';
import type { ReleaseRecord } from '../../swarm/answers.ts';
import type { PreviousSpecs } from '../../swarm/manager.ts';

export interface KeptService {
  readonly spec: ServiceSpec;
  /** True if the service runs only once, and had ended. */
  readonly isFinished: boolean;
}

const CONTENT = z.array(
  z.object({
    spec: SERVICE_SPEC.optional(),
    isFinished: z.boolean().default(false),
    asked: z.array(SERVICE_SPEC).default([]),
    /** Only the first entry has the release's source. */
    source: z.unknown().optional(),
  }),
);

function unpackEntries({ data }: Pick<ReleaseRecord, 'data'>) {
  return CONTENT.parse(JSON.parse(gunzipSync(Buffer.from(data, 'base64')).toString('utf8')));
}

/** Unpacks the services that ran before a release, including all changes that people had made by hand. */
export function unpackPreviousServices(release: Pick<ReleaseRecord, 'data'>): readonly KeptService[] {
  return unpackEntries(release).flatMap(({ spec, isFinished }) => (spec === undefined ? [] : { spec, isFinished }));
}

/** Unpacks the specs that a release asked for. Empty for `restart`, `scale` and earlier versions of Everswarm. */
export function unpackAskedSpecs(release: Pick<ReleaseRecord, 'data'> | undefined): readonly ServiceSpec[] {
  return release === undefined ? [] : unpackEntries(release).flatMap(({ asked }) => asked);
}

/** Unpacks what a release was made from. Earlier versions of Everswarm, `restart` and `scale` store no source. */
export function unpackReleaseSource(release: Pick<ReleaseRecord, 'data'> | undefined): ReleaseSource | undefined {
  return release && RELEASE_SOURCE.safeParse(unpackEntries(release)[0]?.source).data;
}

/** The size from which SwarmKit refuses a config. Source: manager/controlapi/config.go */
const TOO_MANY_BYTES = 1000 * 1024;

/**
 * Packs the previous and the new service specs into the content of the Docker config that stores a release, or returns
 * `undefined` if they are too large. The two specs of a service are neighbours, so that the second compresses to a few
 * bytes.
 */
export function packReleaseSpecs(
  before: readonly KeptService[],
  asked: readonly ServiceSpec[],
  source?: ReleaseSource,
): string | undefined {
  const placeOf = ({ Name }: ServiceSpec) => before.findIndex(({ spec }) => spec.Name === Name);
  const byPlace = Map.groupBy(asked, (spec) => Math.max(0, placeOf(spec)));
  const entries = (before.length === 0 ? [{}] : before).map((one, place) => ({
    ...one,
    asked: byPlace.get(place),
    ...(place === 0 && { source }),
  }));
  const bytes = gzipSync(JSON.stringify(entries));
  return bytes.length < TOO_MANY_BYTES ? bytes.toString('base64') : undefined;
}

/**
 * Fills in the current IDs of a spec's secrets and configs. A release records its specs before their secrets exist, and
 * a person may create an external secret again.
 */
export function withCurrentObjectIds(spec: ServiceSpec, ids: Pick<PreviousSpecs, 'secrets' | 'configs'>): ServiceSpec {
  const { Secrets, Configs } = containerOf(spec);
  const secrets = Secrets?.map((one) => withValue(one, ['SecretID'], ids.secrets[one.SecretName ?? '']));
  const configs = Configs?.map((one) => withValue(one, ['ConfigID'], ids.configs[one.ConfigName ?? '']));
  return withValue(withValue(spec, [...CONTAINER, 'Secrets'], secrets), [...CONTAINER, 'Configs'], configs);
}
