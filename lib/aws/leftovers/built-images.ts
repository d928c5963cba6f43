/** The images in a cluster's repository. All functions throw AWS's errors. */

import {
  BatchDeleteImageCommand,
  BatchGetImageCommand,
  GetRepositoryPolicyCommand,
  type ImageDetail,
  paginateDescribeImages,
} from '@aws-sdk/client-ecr';
import * as z from 'zod';
import { repositoryName as repositoryOf } from '../../base/names.ts';
import { errorCode } from '../errors.ts';
import { allOf, type RegionAccess } from './leftover.ts';

export interface BuiltImage {
  readonly digest: string;
  readonly tags: readonly string[];
  /** Milliseconds since the epoch. */
  readonly pushedAt: number;
  /** Its last push or pull. For an index only the push, because ECR counts our own reading as a pull. */
  readonly touchedAt: number;
  /** 0 for an index, whose parts have the bytes. */
  readonly bytes: number;
  readonly isIndex: boolean;
  /** The image that it signs or describes. */
  readonly subject: string | undefined;
}

/** ECR's answer lacks something. */
export class IncompleteEcrAnswerError extends Error {}

/** ECR takes so many images in one call. */
export const BATCH = 100;

const INDEX = z.object({ manifests: z.array(z.object({ digest: z.string() })) });

export type BuiltImages = ReturnType<typeof builtImages>;

export function builtImages({ ecr: client }: RegionAccess, cluster: string) {
  const repositoryName = repositoryOf(cluster);
  const idsOf = (digests: readonly string[]) => digests.map((imageDigest) => ({ imageDigest }));
  return {
    name: repositoryName,

    /** @param digests at most `BATCH`. @default all. @throws IncompleteEcrAnswerError */
    async list(digests?: readonly string[]): Promise<readonly BuiltImage[]> {
      const pages = digests
        ? paginateDescribeImages({ client }, { repositoryName, imageIds: idsOf(digests) })
        : paginateDescribeImages({ client, pageSize: 1000 }, { repositoryName });
      return (await allOf(pages, ({ imageDetails }) => imageDetails)).map(imageOf);
    },

    /** The digests of the parts, by index. @throws IncompleteEcrAnswerError */
    async partsOf(indexes: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
      const parts = new Map<string | undefined, readonly string[]>();
      for (let at = 0; at < indexes.length; at += BATCH) {
        const imageIds = idsOf(indexes.slice(at, at + BATCH));
        const { images = [] } = await client.send(new BatchGetImageCommand({ repositoryName, imageIds }));
        for (const { imageId, imageManifest = '' } of images) {
          const digests = manifestsIn(imageManifest)?.map(({ digest }) => digest);
          if (digests !== undefined) parts.set(imageId?.imageDigest, digests);
        }
      }
      return new Map(indexes.map((digest) => [digest, parts.get(digest) ?? lacks(`the parts of ${digest}`)]));
    },

    /** Only a policy lets other accounts pull. */
    async hasPolicy(): Promise<boolean> {
      try {
        await client.send(new GetRepositoryPolicyCommand({ repositoryName }));
        return true;
      } catch (error) {
        if (errorCode(error) === 'RepositoryPolicyNotFoundException') return false;
        throw error;
      }
    },

    /** @param digests at most `BATCH`. @returns why ECR has kept some, by digest */
    async remove(digests: readonly string[]): Promise<ReadonlyMap<string, string>> {
      const request = new BatchDeleteImageCommand({ repositoryName, imageIds: idsOf(digests) });
      const { failures = [] } = await client.send(request);
      const refused = failures.filter(({ failureCode }) => failureCode !== 'ImageNotFound');
      return new Map(refused.map((one) => [one.imageId?.imageDigest ?? '', one.failureReason ?? 'no reason']));
    },
  };
}

function imageOf(detail: ImageDetail): BuiltImage {
  const digest = detail.imageDigest ?? lacks('the digest of an image');
  const pushedAt = detail.imagePushedAt?.getTime() ?? lacks(`the time of ${digest}`);
  const isIndex = /index|list/.test(detail.imageManifestMediaType ?? lacks(`the type of ${digest}`));
  return {
    digest,
    tags: detail.imageTags ?? [],
    pushedAt,
    touchedAt: isIndex ? pushedAt : Math.max(pushedAt, detail.lastRecordedPullTime?.getTime() ?? 0),
    bytes: isIndex ? 0 : (detail.imageSizeInBytes ?? 0),
    isIndex,
    subject: detail.subjectManifestDigest,
  };
}

function manifestsIn(text: string) {
  try {
    return INDEX.safeParse(JSON.parse(text)).data?.manifests;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function lacks(what: string): never {
  throw new IncompleteEcrAnswerError(`ECR's answer lacks ${what}`);
}
