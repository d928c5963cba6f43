import { get, type IncomingMessage } from 'node:http';
import { get as getSecurely } from 'node:https';
import { json } from 'node:stream/consumers';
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
import { SECOND } from '../base/time.ts';
import { findClientAgent } from './calls/client-agent.ts';
import { type AwsOptions, createSdkClient } from './clients.ts';
import { errorCode } from './errors.ts';

export interface RegistryLogin {
  readonly host: string;
  /** The credentials as `user:password` in Base64. ECR accepts them for 12 hours. */
  readonly auth: string;
}

/** The repository for the images that `deploy` builds. All methods throw AWS's errors. */
export interface ImageRepository {
  /** The repository's host and name, as they appear in the name of an image. */
  readonly uri: string;
  /** Creates the repository, unless it exists. @returns whether the repository is new */
  ensure(): Promise<boolean>;
  signIn(): Promise<RegistryLogin>;
  has(tag: string): Promise<boolean>;
  /**
   * Describes everything of an image that containers see: its files and settings for each platform, without the
   * timestamps and the build cache.
   * @returns a text to compare with that of another image; `undefined` if the image can't be read
   */
  contentOf(digest: string): Promise<string | undefined>;
}

/**
 * The schemas of an OCI image's parts.
 * Source: https://github.com/opencontainers/image-spec, `image-index.md`, `manifest.md` and `config.md`
 */
const PART = z.object({ digest: z.string(), platform: z.object({ os: z.string() }).optional() });
const MANIFEST = z.object({ manifests: z.array(PART).default([]), config: PART.optional() });
const CONFIGURATION = z.object({ os: z.string(), architecture: z.string(), config: z.unknown(), rootfs: z.unknown() });

const DOWNLOAD_MS = 15 * SECOND;

/** Creates an ECR client. It is not in `createAwsClients`, so that the Lambda functions don't bundle it. */
export function createEcrClient(awsOptions: AwsOptions): ECRClient {
  return createSdkClient(ECRClient, awsOptions);
}

export function openImageRepository(client: ECRClient, uri: string, cluster: string): ImageRepository {
  const host = uri.slice(0, uri.indexOf('/'));
  const repositoryName = uri.slice(host.length + 1);

  async function readManifest(id: ImageIdentifier): Promise<string | undefined> {
    const { images } = await client.send(new BatchGetImageCommand({ repositoryName, imageIds: [id] }));
    return images?.[0]?.imageManifest;
  }

  async function describeContent(imageDigest: string): Promise<string | undefined> {
    const text = await readManifest({ imageDigest });
    if (text === undefined) return undefined;
    const { manifests, config } = MANIFEST.parse(JSON.parse(text));
    if (config === undefined) {
      // This manifest is an index of images for several platforms. Skip its attestations, which it lists like images
      // with the platform `unknown`.
      const images = manifests.filter(({ platform }) => platform?.os !== 'unknown');
      const contents = await Promise.all(images.map(({ digest }) => describeContent(digest)));
      return images.length === 0 || contents.includes(undefined) ? undefined : contents.sort().join('\n');
    }
    const request = new GetDownloadUrlForLayerCommand({ repositoryName, layerDigest: config.digest });
    const configuration = CONFIGURATION.safeParse(
      await download(client, (await client.send(request)).downloadUrl ?? ''),
    );
    return configuration.success ? JSON.stringify(configuration.data) : undefined;
  }

  return {
    uri,
    async ensure() {
      const describe = new DescribeRepositoriesCommand({ repositoryNames: [repositoryName] });
      if (await succeeds(client.send(describe), 'RepositoryNotFoundException')) return false;
      const create = new CreateRepositoryCommand({ repositoryName, tags: [{ Key: TAG.cluster, Value: cluster }] });
      return await succeeds(client.send(create), 'RepositoryAlreadyExistsException');
    },
    async signIn() {
      const { authorizationData } = await client.send(new GetAuthorizationTokenCommand({}));
      return { host, auth: authorizationData?.[0]?.authorizationToken ?? '' };
    },
    has: async (imageTag) => (await readManifest({ imageTag })) !== undefined,
    contentOf: describeContent,
  };
}

/** Returns true if a call succeeds, and false if it fails with the expected error code. Other errors are thrown. */
async function succeeds(call: Promise<unknown>, expectedCode: string): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    if (errorCode(error) === expectedCode) return false;
    throw error;
  }
}

/** Downloads JSON from ECR's storage in S3. Returns `undefined` if that fails, as it may in a restricted network. */
async function download(client: ECRClient, url: string): Promise<unknown> {
  const options = { agent: findClientAgent(client, url), signal: AbortSignal.timeout(DOWNLOAD_MS) };
  try {
    // A `data:` URL, as emulators of ECR return it, needs no connection.
    if (url.startsWith('data:')) return await (await fetch(url)).json();
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      (url.startsWith('https:') ? getSecurely : get)(url, options, resolve).on('error', reject);
    });
    const content = await json(answer);
    return answer.statusCode === 200 ? content : undefined;
  } catch {
    // Not all errors of proxies have a code, and each failure only means that the image's content is unknown.
    return undefined;
  }
}
