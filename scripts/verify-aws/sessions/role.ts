import { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import { z } from 'zod';
import { isUnauthorized } from '../../../lib/aws/errors.ts';
import type { RoleAccess } from '../../../lib/services/swarm/specs/role-variables.ts';
import type { Findings } from '../findings.ts';
import { type Executing, execute } from './exec.ts';

const ANSWER = z.object({
  AccessKeyId: z.string(),
  SecretAccessKey: z.string(),
  Token: z.string(),
  Expiration: z.string(),
});
type Credentials = z.output<typeof ANSWER>;

export interface Trying extends Executing {
  readonly role: Pick<RoleAccess, 'iamName' | 'token'>;
  /** Whether these credentials may do what the role allows. */
  isAllowed(credentials: Credentials): Promise<boolean>;
}

/** Prints the answer, and to standard error the machine's uptime before and after it. */
const ASK =
  'read -r began _ < /proc/uptime; wget -qO- "http://169.254.170.2$URI" || exit; ' +
  'read -r ended _ < /proc/uptime; echo "$began $ended" >&2';

/** The SDK for JavaScript waits this long for each try. */
const SDK_SECONDS = 1;

/**
 * Asks for a role's credentials from a task of the run's service, with the right token and with a wrong one. The token
 * travels in the encrypted session, so Run Command's history doesn't have it.
 */
export async function checkRole(trying: Trying, findings: Findings): Promise<void> {
  const { role, clock, isAllowed } = trying;
  const ask = (token: string) => execute(trying, ASK, { env: [`URI=/${role.iamName}/${token}`] });
  const asked = await ask(role.token);
  if (typeof asked === 'string') {
    findings.check('service-role', false, asked.replaceAll(role.token, '…'));
    return;
  }
  const credentials = ANSWER.parse(JSON.parse(asked.output.toString()));
  const [began = 0, ended = Number.NaN] = asked.errors.trim().split(' ').map(Number);
  const hours = (Date.parse(credentials.Expiration) - clock.now()) / 3_600_000;
  const wrong = await ask('0'.repeat(40));
  const failures = [
    ...((await isAllowed(credentials)) ? [] : ["the credentials lack the role's right"]),
    ...(typeof wrong === 'string' && wrong.includes(' 403 ') ? [] : ['a wrong token was not refused with 403']),
  ];
  const found = `the first request took ${(ended - began).toFixed(2)} s, and the credentials last ${hours.toFixed(0)} h`;
  findings.check('service-role', failures.length === 0 && ended - began < SDK_SECONDS, [found, ...failures].join('; '));
}

/** @throws AWS's errors */
export async function mayReadParameter(
  Name: string,
  { AccessKeyId, SecretAccessKey, Token }: Credentials,
): Promise<boolean> {
  const ssm = new SSMClient({
    credentials: { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey, sessionToken: Token },
  });
  try {
    await ssm.send(new GetParameterCommand({ Name }));
    return true;
  } catch (error) {
    if (isUnauthorized(error)) return false;
    throw error;
  } finally {
    ssm.destroy();
  }
}
