import {
  BatchGetImageCommand,
  CreateRepositoryCommand,
  DescribeRepositoriesCommand,
  ECRClient,
  GetAuthorizationTokenCommand,
  GetDownloadUrlForLayerCommand,
  type ImageIdentifier,
} from '@aws-sdk/client-ecr';
import * as z from 'zod';
import { TAG } from '../base/names.ts';
import { CALL_LIMITS } from './calls/call-limits.ts';
import { type AwsOptions, clientOptions } from './clients.ts';
import { errorCode } from './errors.ts';

export interface RegistryLogin {
  readonly host: string;
  /** `user:password` in Base64. ECR accepts it for 12 hours. */
  readonly auth: string;
}

/** The repository for the images that `deploy` builds. All methods throw AWS's errors. */
export interface ImageRepository {
  /** The host and the name. */
  readonly uri: string;
  /** Creates it, unless it exists. @returns whether it is new */
  ensure(): Promise<boolean>;
  signIn(): Promise<RegistryLogin>;
  has(tag: string): Promise<boolean>;
  /**
   * All of an image that containers see: its files and settings for each platform, without the times and the cache.
   * @returns a text to compare; `undefined` if the image can't be read
   */
  contentOf(digest: string): Promise<string | undefined>;
}

/** Source: https://github.com/opencontainers/image-spec, `image-index.md`, `manifest.md` and `config.md` */
const PART = z.object({ digest: z.string(), platform: z.object({ os: z.string() }).optional() });
const MANIFEST = z.object({ manifests: z.array(PART).default([]), config: PART.optional() });
const CONFIGURATION = z.object({ os: z.string(), architecture: z.string(), config: z.unknown(), rootfs: z.unknown() });

const DOWNLOAD_MS = 15_000;

/** Separate from `createAwsClients`, so that the functions don't bundle the ECR client. */
export function createEcrClient(given: AwsOptions): ECRClient {
  return new ECRClient({ ...CALL_LIMITS, ...clientOptions(given) });
}

export function imageRepository(client: ECRClient, uri: string, cluster: string): ImageRepository {
  const host = uri.slice(0, uri.indexOf('/'));
  const repositoryName = uri.slice(host.length + 1);

  async function manifestOf(id: ImageIdentifier): Promise<string | undefined> {
    const { images } = await client.send(new BatchGetImageCommand({ repositoryName, imageIds: [id] }));
    return images?.[0]?.imageManifest;
  }

  async function contentOf(imageDigest: string): Promise<string | undefined> {
    const text = await manifestOf({ imageDigest });
    if (text === undefined) return undefined;
    const { manifests, config } = MANIFEST.parse(JSON.parse(text));
    if (config === undefined) {
      // Attestations are listed like images.
      const images = manifests.filter(({ platform }) => platform?.os !== 'unknown');
      const contents = await Promise.all(images.map(({ digest }) => contentOf(digest)));
      return images.length === 0 || contents.includes(undefined) ? undefined : contents.sort().join('\n');
    }
    const request = new GetDownloadUrlForLayerCommand({ repositoryName, layerDigest: config.digest });
    const configuration = CONFIGURATION.safeParse(await download((await client.send(request)).downloadUrl ?? ''));
    return configuration.success ? JSON.stringify(configuration.data) : undefined;
  }

  return {
    uri,
    async ensure() {
      const describe = new DescribeRepositoriesCommand({ repositoryNames: [repositoryName] });
      if (await unless('RepositoryNotFoundException', client.send(describe))) return false;
      const create = new CreateRepositoryCommand({ repositoryName, tags: [{ Key: TAG.cluster, Value: cluster }] });
      return await unless('RepositoryAlreadyExistsException', client.send(create));
    },
    async signIn() {
      const { authorizationData } = await client.send(new GetAuthorizationTokenCommand({}));
      return { host, auth: authorizationData?.[0]?.authorizationToken ?? '' };
    },
    has: async (imageTag) => (await manifestOf({ imageTag })) !== undefined,
    contentOf,
  };
}

/** Whether the call succeeds. @throws its other errors */
async function unless(code: string, call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    if (errorCode(error) === code) return false;
    throw error;
  }
}

/** @returns `undefined` if S3 can't be reached, which a network may forbid */
async function download(url: string): Promise<unknown> {
  try {
    const answer = await fetch(url, { signal: AbortSignal.timeout(DOWNLOAD_MS) });
    return answer.ok ? await answer.json() : undefined;
  } catch (error) {
    if (error instanceof TypeError || error instanceof SyntaxError || error instanceof DOMException) return undefined;
    throw error;
  }
}
