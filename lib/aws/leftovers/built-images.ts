/** The images in a cluster's repository. All functions throw AWS's errors. */

import {
  BatchDeleteImageCommand,
  BatchGetImageCommand,
  GetRepositoryPolicyCommand,
  type ImageDetail,
  paginateDescribeImages,
} from '@aws-sdk/client-ecr';
import * as z from 'zod';
import { EverswarmError } from '../../base/errors.ts';
import { clusterRepositoryName as repositoryOf } from '../../base/names.ts';
import type { Timestamp } from '../../base/time.ts';
import { errorCode } from '../errors.ts';
import { collectPages, type RegionAccess } from './leftover.ts';

export interface BuiltImage {
  readonly digest: string;
  readonly tags: readonly string[];
  readonly pushedAt: Timestamp;
  /**
   * When the image was last pushed or pulled. For a multi-platform index only pushes count, because ECR counts our own
   * reads of an index as pulls.
   */
  readonly touchedAt: Timestamp;
  /** The image's size. It is 0 for an index, because the images that the index lists have the bytes. */
  readonly bytes: number;
  readonly isIndex: boolean;
  /** For a signature or an attestation, the digest of the image that it is about. */
  readonly subject: string | undefined;
}

/** ECR's answer lacks a field that is needed to decide which images may be deleted. */
export class IncompleteEcrAnswerError extends EverswarmError {
  readonly code = 'IncompleteAnswer';
}

/** The maximum number of images in one call to ECR. */
export const MAX_IMAGES_PER_CALL = 100;

const INDEX = z.object({ manifests: z.array(z.object({ digest: z.string() })) });

export function openBuiltImages({ ecr: client }: RegionAccess, cluster: string) {
  const repositoryName = repositoryOf(cluster);
  const toImageIds = (digests: readonly string[]) => digests.map((imageDigest) => ({ imageDigest }));
  return {
    name: repositoryName,

    /** Lists all images, or at most one batch of images by their digests. @throws IncompleteEcrAnswerError */
    async list(digests?: readonly string[]): Promise<readonly BuiltImage[]> {
      const pages = digests
        ? paginateDescribeImages({ client }, { repositoryName, imageIds: toImageIds(digests) })
        : paginateDescribeImages({ client, pageSize: 1000 }, { repositoryName });
      return (await collectPages(pages, ({ imageDetails }) => imageDetails)).map(toBuiltImage);
    },

    /** Reads the digests of the images that each index lists. @throws IncompleteEcrAnswerError */
    async partsOf(indexes: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
      const parts = new Map<string | undefined, readonly string[]>();
      for (let at = 0; at < indexes.length; at += MAX_IMAGES_PER_CALL) {
        const imageIds = toImageIds(indexes.slice(at, at + MAX_IMAGES_PER_CALL));
        const { images = [] } = await client.send(new BatchGetImageCommand({ repositoryName, imageIds }));
        for (const { imageId, imageManifest = '' } of images) {
          const digests = parseIndexManifests(imageManifest)?.map(({ digest }) => digest);
          if (digests !== undefined) parts.set(imageId?.imageDigest, digests);
        }
      }
      return new Map(indexes.map((digest) => [digest, parts.get(digest) ?? throwIncomplete(`the parts of ${digest}`)]));
    },

    /** Whether the repository has a policy. Without one, no other account can pull its images. */
    async hasPolicy(): Promise<boolean> {
      try {
        await client.send(new GetRepositoryPolicyCommand({ repositoryName }));
        return true;
      } catch (error) {
        if (errorCode(error) === 'RepositoryPolicyNotFoundException') return false;
        throw error;
      }
    },

    /** Deletes at most one batch of images. @returns the reason for each image that ECR has kept, by digest */
    async remove(digests: readonly string[]): Promise<ReadonlyMap<string, string>> {
      const request = new BatchDeleteImageCommand({ repositoryName, imageIds: toImageIds(digests) });
      const { failures = [] } = await client.send(request);
      const refused = failures.filter(({ failureCode }) => failureCode !== 'ImageNotFound');
      return new Map(
        refused.map((failure) => [failure.imageId?.imageDigest ?? '', failure.failureReason ?? 'no reason']),
      );
    },
  };
}

function toBuiltImage(detail: ImageDetail): BuiltImage {
  const digest = detail.imageDigest ?? throwIncomplete('the digest of an image');
  const pushedAt = detail.imagePushedAt?.getTime() ?? throwIncomplete(`the time of ${digest}`);
  const isIndex = /index|list/.test(detail.imageManifestMediaType ?? throwIncomplete(`the type of ${digest}`));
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

function parseIndexManifests(text: string) {
  try {
    return INDEX.safeParse(JSON.parse(text)).data?.manifests;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function throwIncomplete(what: string): never {
  throw new IncompleteEcrAnswerError(`ECR's answer lacks ${what}`);
}
