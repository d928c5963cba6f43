/** What the controller encodes in a launch's client token: the launch's number, configuration and fixed IP address. */
export interface LaunchedAs {
  readonly generation: number;
  readonly configHash: string;
  /** The machine's fixed IP address (logical ID); `undefined` in a group that declares only a number of machines. */
  readonly logicalId: string | undefined;
}

/** The maximum length of `ClientToken` in RunInstances. */
const MAX_TOKEN_LENGTH = 64;
const TOKEN = /^(\d{1,9})_([0-9a-f]{12})_([\d.]*)_[0-9a-f]+$/;

/**
 * The client token of a launch, which contains what is launched. EC2 returns it with the instance, and it can't be changed.
 * Tags have the same values for people, but everyone with `ec2:CreateTags` can change those.
 *
 * @param digest hex digits that are unique to this launch; the token has room for at least 25 of them
 */
export function launchToken({ generation, configHash, logicalId = '' }: LaunchedAs, digest: string): string {
  return `${generation}_${configHash}_${logicalId}_${digest}`.slice(0, MAX_TOKEN_LENGTH);
}

/** Reads what a machine was launched as from its client token. Returns `undefined` for anybody else's token. */
export function readLaunchToken(token: string | undefined): LaunchedAs | undefined {
  const [, generation, configHash, logicalId] = TOKEN.exec(token ?? '') ?? [];
  if (generation === undefined || configHash === undefined) return undefined;
  return { generation: Number(generation), configHash, logicalId: logicalId === '' ? undefined : logicalId };
}

/**
 * Builds the client token for an instance that the controller launches only to test whether the KMS key for EBS works.
 * `subject` identifies what is tested, and `digest` makes the token unique. Both must be hex digits.
 */
export function keyTrialToken(subject: string, digest: string): string {
  return `key_${subject}_${digest}`.slice(0, MAX_TOKEN_LENGTH);
}

/**
 * Recognises the client token of an instance that the controller launched only to test the KMS key for EBS. Returns the
 * hex digits that identify what was tested (the `subject` of `keyTrialToken`), or `undefined` for any other token.
 */
export function readKeyTrialToken(token = ''): string | undefined {
  return /^key_([0-9a-f]+)_[0-9a-f]+$/.exec(token)?.[1];
}
