import { z } from 'zod';
import { accessKeyOf, type CredentialBook } from '../credentials.ts';
import { parseInput, TagList } from '../protocol/input.ts';
import { jsonService } from '../protocol/json-service.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { RegionContext, Service } from '../service.ts';
import { ImageStore } from './image-store.ts';
import { noRepository, type Permits, Registry } from './registry.ts';
import { RegistryTokens } from './tokens.ts';

interface Repository {
  readonly name: string;
  readonly arn: string;
  readonly createdAt: number;
  readonly mutability: string;
  readonly images: ImageStore;
  policy: string | undefined;
  lifecycle: string | undefined;
}

const Named = z.object({ repositoryName: z.string(), registryId: z.string().optional() });
const Create = z.strictObject({
  repositoryName: z.string().regex(/^[a-z0-9]+([._/-][a-z0-9]+)*$/),
  registryId: z.string().optional(),
  imageTagMutability: z.enum(['MUTABLE', 'IMMUTABLE']).default('MUTABLE'),
  tags: TagList.optional(),
});

const ImageId = z.object({ imageTag: z.string().optional(), imageDigest: z.string().optional() });
const GetImages = Named.extend({ imageIds: z.array(ImageId).min(1).max(100) }).strict();
const Digests = z
  .array(z.strictObject({ imageDigest: z.string() }))
  .min(1)
  .max(100);
const DeleteImages = Named.extend({ imageIds: Digests }).strict();
const ListImages = z.union([
  DeleteImages,
  Named.extend({ maxResults: z.int().min(1).max(1000).default(100), nextToken: z.string().default('0') }).strict(),
]);

export interface EcrParts {
  readonly credentials: CredentialBook;
  readonly permits: Permits;
  /** How long an authorization token is valid. */
  readonly tokenMilliseconds: number;
}

export interface EcrService extends Service {
  readonly tokens: RegistryTokens;
  /** Serves Docker. */
  readonly registry: Registry;
  /** As `CreateRepository`. @throws ServiceError */
  createRepository(name: string): void;
}

/** The parts of ECR that `cdk bootstrap`, `everswarm deploy` and Docker need. */
export function createEcrService(context: RegionContext, parts: EcrParts): EcrService {
  const tokens = new RegistryTokens(context.clock, context.random, parts.tokenMilliseconds);
  const repositories = new Map<string, Repository>();
  const find = (input: unknown): Repository => {
    const { repositoryName } = parseInput(Named, input, 'InvalidParameterException');
    const found = repositories.get(repositoryName);
    if (found !== undefined) return found;
    throw new ServiceError('RepositoryNotFoundException', noRepository(repositoryName, context));
  };
  const create = (input: unknown): Repository => {
    const { repositoryName: name, imageTagMutability } = parseInput(Create, input, 'InvalidParameterException');
    if (repositories.has(name)) {
      const message = `The repository with name '${name}' already exists in the registry with id '${context.account}'`;
      throw new ServiceError('RepositoryAlreadyExistsException', message);
    }
    const repository: Repository = {
      name,
      arn: `arn:aws:ecr:${context.region}:${context.account}:repository/${name}`,
      createdAt: context.clock.now(),
      mutability: imageTagMutability,
      images: new ImageStore(context.clock),
      policy: undefined,
      lifecycle: undefined,
    };
    repositories.set(name, repository);
    return repository;
  };
  const service = jsonService({
    name: 'ecr',
    version: '1.1',
    context,
    operations: {
      GetAuthorizationToken(_input, request) {
        const { password, expiresAt } = tokens.issue(parts.credentials.find(accessKeyOf(request) ?? '')?.principal);
        const authorizationToken = Buffer.from(`AWS:${password}`).toString('base64');
        const proxyEndpoint = `https://${hostOf(context)}`;
        return { authorizationData: [{ authorizationToken, expiresAt: expiresAt / 1000, proxyEndpoint }] };
      },
      CreateRepository: (input) => ({ repository: shape(create(input), context) }),
      DeleteRepository(input) {
        const repository = find(input);
        if (!repository.images.isEmpty && input['force'] !== true) {
          throw new ServiceError('RepositoryNotEmptyException', `The repository '${repository.name}' contains images`);
        }
        repositories.delete(repository.name);
        return { repository: shape(repository, context) };
      },
      DescribeRepositories(input) {
        const { repositoryNames } = parseInput(z.object({ repositoryNames: z.array(z.string()).optional() }), input);
        const found = repositoryNames?.map((repositoryName) => find({ repositoryName })) ?? [...repositories.values()];
        return { repositories: found.map((each) => shape(each, context)) };
      },
      DescribeImages(input) {
        const images = find(input).images.images();
        const asked = parseInput(ListImages, input, 'InvalidParameterException');
        if ('imageIds' in asked) {
          const found = images.filter(({ digest }) => asked.imageIds.some(({ imageDigest }) => imageDigest === digest));
          if (found.length === asked.imageIds.length) return { imageDetails: found.map(detailOf) };
          throw new ServiceError('ImageNotFoundException', 'The image requested does not exist in the repository');
        }
        const [from, to] = [Number(asked.nextToken), Number(asked.nextToken) + asked.maxResults];
        return {
          imageDetails: images.slice(from, to).map(detailOf),
          ...(to < images.length && { nextToken: `${to}` }),
        };
      },
      BatchDeleteImage(input) {
        const { images } = find(input);
        const { imageIds } = parseInput(DeleteImages, input, 'InvalidParameterException');
        const tried = imageIds.map((imageId) => ({ imageId, failureCode: images.delete(imageId.imageDigest) }));
        return {
          imageIds: tried.flatMap(({ imageId, failureCode }) => (failureCode ? [] : [imageId])),
          failures: tried.flatMap((one) => (one.failureCode ? [{ ...one, failureReason: one.failureCode }] : [])),
        };
      },
      BatchGetImage(input) {
        const { name: repositoryName, images } = find(input);
        const asked = parseInput(GetImages, input, 'InvalidParameterException').imageIds.map((imageId) => ({
          imageId,
          found: images.pull(imageId.imageDigest ?? imageId.imageTag ?? ''),
        }));
        const failure = { failureCode: 'ImageNotFound', failureReason: 'Requested image not found' };
        return {
          images: asked.flatMap(({ imageId, found }) => {
            if (found === undefined) return [];
            const manifest = { imageManifest: Buffer.from(found.bytes).toString(), imageManifestMediaType: found.type };
            return [{ repositoryName, imageId: { ...imageId, imageDigest: found.digest }, ...manifest }];
          }),
          failures: asked.flatMap(({ imageId, found }) => (found === undefined ? [{ imageId, ...failure }] : [])),
        };
      },
      GetDownloadUrlForLayer(input) {
        const { layerDigest } = parseInput(z.object({ layerDigest: z.string() }), input, 'InvalidParameterException');
        const layer = find(input).images.blob(layerDigest);
        if (layer === undefined) throw new ServiceError('LayersNotFoundException', `${layerDigest} does not exist`);
        // ECR signs a URL of S3. This one needs no server.
        return { layerDigest, downloadUrl: `data:;base64,${Buffer.from(layer).toString('base64')}` };
      },
      GetRepositoryPolicy(input) {
        const { name: repositoryName, policy: policyText } = find(input);
        if (policyText !== undefined) return { repositoryName, policyText };
        throw new ServiceError('RepositoryPolicyNotFoundException', `'${repositoryName}' has no policy`);
      },
      SetRepositoryPolicy(input) {
        find(input).policy = parseInput(Named.extend({ policyText: z.string() }), input).policyText;
        return {};
      },
      DeleteRepositoryPolicy(input) {
        find(input).policy = undefined;
        return {};
      },
      PutLifecyclePolicy(input) {
        find(input).lifecycle = parseInput(
          Named.extend({ lifecyclePolicyText: z.string() }),
          input,
        ).lifecyclePolicyText;
        return {};
      },
      DeleteLifecyclePolicy(input) {
        find(input).lifecycle = undefined;
        return {};
      },
    },
  });
  const images = (name: string) => repositories.get(name)?.images;
  const registry = new Registry(context, { tokens, permits: parts.permits, images });
  return { ...service, tokens, registry, createRepository: (repositoryName) => void create({ repositoryName }) };
}

function detailOf({ digest, tags, size, type, pushedAt, pulledAt }: ReturnType<ImageStore['images']>[number]) {
  return {
    imageDigest: digest,
    ...(tags.length > 0 && { imageTags: tags }),
    imageSizeInBytes: size,
    imageManifestMediaType: type,
    imagePushedAt: pushedAt / 1000,
    ...(pulledAt !== undefined && { lastRecordedPullTime: pulledAt / 1000 }),
  };
}

function hostOf({ account, region }: RegionContext): string {
  return `${account}.dkr.ecr.${region}.amazonaws.com`;
}

function shape({ name, arn, createdAt, mutability }: Repository, context: RegionContext) {
  return {
    repositoryArn: arn,
    registryId: context.account,
    repositoryName: name,
    repositoryUri: `${hostOf(context)}/${name}`,
    createdAt: createdAt / 1000,
    imageTagMutability: mutability,
  };
}
