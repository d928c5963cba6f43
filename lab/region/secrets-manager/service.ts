import { z } from 'zod';
import { arn } from '../permissions/check.ts';
import { parseInput } from '../protocol/input.ts';
import { jsonService } from '../protocol/json-service.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { RegionContext, Service } from '../service.ts';

export interface SecretsManager extends Service {
  put(name: string, value: string): void;
}

interface Secret {
  tags?: z.output<typeof CREATE>['Tags'];
  /** The values by the id of their version. */
  readonly versions: Map<string, string>;
  /** The version with the label AWSCURRENT. */
  current: string;
  /** It waits for the end of its recovery window. */
  isDeleted: boolean;
}

const Id = z.string().min(1);
const VersionId = z.string().min(32).max(64);
const Value = z.strictObject({
  SecretString: z
    .string()
    .min(1)
    .refine((text) => Buffer.byteLength(text) <= 65_536, 'has more than 65536 bytes'),
  ClientRequestToken: VersionId.optional(),
});
const CREATE = Value.extend({
  Name: z.string().regex(/^[\w/+=.@-]{1,512}$/),
  Description: z.string().optional(),
  Tags: z.array(z.strictObject({ Key: z.string(), Value: z.string() })).optional(),
});

/**
 * The part of Secrets Manager that machines, functions, `everswarm secrets` and the instructions for people use.
 * Source: https://docs.aws.amazon.com/secretsmanager/latest/apireference/
 */
export function createSecretsManagerService(context: RegionContext): SecretsManager {
  const secrets = new Map<string, Secret>();
  let versions = 0;
  const notFound = (what: string) =>
    new ServiceError('ResourceNotFoundException', `Secrets Manager can't find the specified ${what}.`);
  function existing(id: string): Secret {
    const secret = secrets.get(secretArn(context, id));
    if (secret === undefined) throw notFound('secret');
    return secret;
  }
  function usable(id: string): Secret {
    const secret = existing(id);
    if (secret.isDeleted) throw new ServiceError('InvalidRequestException', 'The secret is marked for deletion.');
    return secret;
  }
  /** A version never changes. The same request again does nothing, and moves no label. */
  function add(id: string, { SecretString, ClientRequestToken }: z.output<typeof Value>) {
    const [ARN, version] = [secretArn(context, id), ClientRequestToken ?? String(++versions).padStart(36, '0')];
    const secret = secrets.get(ARN) ?? { versions: new Map<string, string>(), current: version, isDeleted: false };
    const former = secret.versions.get(version);
    if (former !== undefined && former !== SecretString) {
      throw new ServiceError('ResourceExistsException', `The version ${version} has another value.`);
    }
    if (former === undefined) secret.current = version;
    secret.versions.set(version, SecretString);
    secrets.set(ARN, secret);
    return { ARN, VersionId: version };
  }
  const service = jsonService({
    name: 'secretsmanager',
    version: '1.1',
    context,
    operations: {
      GetSecretValue(input) {
        const { SecretId, ...wanted } = parseInput(
          z.strictObject({ SecretId: Id, VersionId: VersionId.optional() }),
          input,
        );
        const secret = usable(SecretId);
        const version = wanted.VersionId ?? secret.current;
        const SecretString = secret.versions.get(version);
        if (SecretString === undefined) throw notFound('version');
        return { ARN: secretArn(context, SecretId), VersionId: version, SecretString };
      },
      CreateSecret(input) {
        const { Name, ...value } = parseInput(CREATE, input);
        if (secrets.has(secretArn(context, Name)) && !usable(Name).versions.has(value.ClientRequestToken ?? '')) {
          throw new ServiceError('ResourceExistsException', `The secret ${Name} already exists.`);
        }
        const added = add(Name, value);
        existing(Name).tags = value.Tags;
        return { ...added, Name };
      },
      PutSecretValue(input) {
        const { SecretId, ...value } = parseInput(Value.extend({ SecretId: Id }), input);
        usable(SecretId);
        return add(SecretId, value);
      },
      DeleteSecret(input) {
        const shape = z.strictObject({ SecretId: Id, ForceDeleteWithoutRecovery: z.boolean().default(false) });
        const { SecretId, ForceDeleteWithoutRecovery } = parseInput(shape, input);
        if (ForceDeleteWithoutRecovery) secrets.delete(secretArn(context, SecretId));
        else existing(SecretId).isDeleted = true;
        return { ARN: secretArn(context, SecretId) };
      },
      /** The filter `name` takes the beginning of a name. Secrets that wait for their deletion are left out. */
      ListSecrets(input) {
        const filter = z.strictObject({ Key: z.literal('name'), Values: z.array(z.string()).min(1).max(10) });
        const { Filters } = parseInput(z.strictObject({ Filters: z.array(filter).default([]) }), input);
        const SecretList = [...secrets]
          .filter(([, { isDeleted }]) => !isDeleted)
          .map(([ARN, { tags }]) => ({ ARN, Tags: tags, Name: ARN.replace(/^.*?:secret:|-\w{6}$/g, '') }))
          .filter(({ Name }) => Filters.every(({ Values }) => Values.some((start) => Name.startsWith(start))));
        return { SecretList };
      },
      RestoreSecret(input) {
        const { SecretId } = parseInput(z.strictObject({ SecretId: Id }), input);
        existing(SecretId).isDeleted = false;
        return { ARN: secretArn(context, SecretId) };
      },
    },
  });
  return { ...service, put: (name, SecretString) => void add(name, { SecretString }) };
}

/** AWS adds six random characters to a secret's name. The lab adds always the same. @param id the secret's name or ARN */
export function secretArn(context: RegionContext, id: string): string {
  return id.startsWith('arn:') ? id : arn(context, 'secretsmanager', `secret:${id}-AbCdEf`);
}
