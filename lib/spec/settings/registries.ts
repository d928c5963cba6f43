import * as z from 'zod';
import { allowed, patternSchema } from '../read/fields.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { readFields } from '../read/read-fields.ts';
import type { RegistrySpec } from '../spec.ts';

/**
 * The word that stands, under `registries` in `swarm.yaml`, for the account's own ECR registry in the cluster's Region.
 */
export const OWN_ECR = 'ecr';

const FORMS = '`ecr`, the host name of another ECR registry, or `{ host: ghcr.io, secret: name }`';

/** The schema of `registries`. All entries must fit into the 4096 bytes of the SSM parameter that machines read. */
export const REGISTRIES = z.array(z.unknown(), allowed(`a list: ${FORMS}`)).max(10, allowed('at most 10 registries'));

/** A host name with an optional port. */
const HOST = /^(?=.{1,100}$)[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*(:\d{1,5})?$/;

// Matches the name or the ARN of a secret in Secrets Manager.
// Source: https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_CreateSecret.html
export const SECRET_NAME = /^[\w/+=.@:-]{1,250}$/;
/** Matches the full name or the ARN of a parameter in Parameter Store. */
export const PARAMETER_PATH = /^(\/|arn:)[\w./:-]{1,249}$/;

export const REGISTRY_FIELDS = {
  host: patternSchema(HOST, 'the host name in the names of its images, e.g. ghcr.io or registry.example.com:5000'),
  secret: patternSchema(SECRET_NAME, 'the name or ARN of a secret in Secrets Manager'),
  parameter: patternSchema(PARAMETER_PATH, 'the full name or ARN of a SecureString in Parameter Store, e.g. /ghcr'),
};

/** Other host names of Docker Hub. They are refused, because Docker calls that registry `docker.io`. */
const DOCKER_HUB = ['index.docker.io', 'registry-1.docker.io', 'registry.hub.docker.com', 'hub.docker.com'];

/** The beginnings of access tokens of GitHub, GitLab and Docker Hub. */
const ACCESS_TOKEN = /^(gh[opsur]_|github_pat_|glpat-|dckr_(pat|oat)_)/;

export function readRegistries(values: readonly unknown[], problems: SpecProblems): readonly RegistrySpec[] {
  const read: RegistrySpec[] = [];
  for (const [index, value] of values.entries()) {
    const path = ['registries', index];
    const registry = readRegistry(typeof value === 'string' ? { host: value } : value, path, problems);
    if (registry === undefined) continue;
    if (read.some(({ host }) => host === registry.host)) {
      problems.add(path, registry.host, 'is declared already', 'each registry once');
    }
    read.push(registry);
  }
  return read;
}

function readRegistry(value: unknown, path: SpecPath, problems: SpecProblems): RegistrySpec | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    problems.add(path, value, 'is not a registry', FORMS);
    return undefined;
  }
  const before = problems.all.length;
  const registry = readFields(REGISTRY_FIELDS, ['host'], { ...value }, path, problems);
  const { host } = registry;
  if (problems.all.length > before || host === undefined) return undefined;
  const isEcr = host === OWN_ECR || parseEcrRegistryHost(host) !== undefined;
  const references = [registry.secret, registry.parameter].filter((reference) => reference !== undefined);
  if (references.some((reference) => ACCESS_TOKEN.test(reference))) {
    const remedy = 'the name of a secret that holds it, and replace the token, because this file is no safe place';
    problems.add(path, undefined, 'contains an access token', remedy);
  } else if (DOCKER_HUB.includes(host)) {
    problems.add([...path, 'host'], host, 'is not the name that Docker uses for Docker Hub', 'docker.io');
  } else if (host === 'public.ecr.aws') {
    problems.add(path, host, 'has only public images, which need no credentials', 'no entry for it');
  } else if (isEcr && references.length > 0) {
    problems.add(path, undefined, "has a secret, but the machines' role signs in to ECR", `only \`${host}\``);
  } else if (!isEcr && references.length !== 1) {
    const found = references.length === 0 ? 'has no credentials' : 'has both `secret` and `parameter`';
    const remedy = `\`{ host: ${host}, secret: name }\` with a secret in Secrets Manager, or \`parameter: /name\``;
    problems.add(path, host, found, remedy);
  }
  return problems.all.length > before ? undefined : { ...registry, host };
}

export interface EcrRegistry {
  readonly account: string;
  readonly region: string;
}

/** Reads the account and Region from the host name of an ECR registry. Returns `undefined` for any other host. */
export function parseEcrRegistryHost(host: string): EcrRegistry | undefined {
  const [, account, region] = /^(\d{12})\.dkr\.ecr\.([a-z0-9-]+)\.amazonaws\.com(?:\.cn)?$/.exec(host) ?? [];
  return account === undefined || region === undefined ? undefined : { account, region };
}
