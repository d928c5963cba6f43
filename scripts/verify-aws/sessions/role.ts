import { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import { z } from 'zod';
import { isUnauthorized } from '../../../lib/aws/errors.ts';
import type { Findings } from '../findings.ts';
import { SERVICE_NAME } from '../service/script.ts';
import { type Executing, execute } from './exec.ts';

const ANSWER = z.object({
  AccessKeyId: z.string(),
  SecretAccessKey: z.string(),
  Token: z.string(),
  Expiration: z.string(),
});
type Credentials = z.output<typeof ANSWER>;

export interface Trying extends Executing {
  /** Whether these credentials may do what the role allows. */
  isAllowed(credentials: Credentials): Promise<boolean>;
}

/** `deploy` sets it for the label. It ends with the role's token. */
const VARIABLE = 'AWS_CONTAINER_CREDENTIALS_RELATIVE_URI';

/** Prints the answer, and to standard error the machine's uptime before and after it. */
const ASK =
  'read -r began _ < /proc/uptime; wget -qO- "http://169.254.170.2$URI" || exit; ' +
  'read -r ended _ < /proc/uptime; echo "$began $ended" >&2';

/** The SDK for JavaScript waits this long for each try. */
const SDK_SECONDS = 1;

/** Asks for a role's credentials from a task of the run's service, with its own token and with a wrong one. */
export async function checkRole(trying: Trying, findings: Findings): Promise<void> {
  const { clock, isAllowed } = trying;
  const asked = await execute(trying, `URI=$${VARIABLE}; ${ASK}`, { service: SERVICE_NAME });
  if (typeof asked === 'string') {
    findings.check('service-role', false, asked.replace(/\/\w{40}\b/g, '/…'));
    return;
  }
  const credentials = ANSWER.parse(JSON.parse(asked.output.toString()));
  const [began = 0, ended = Number.NaN] = asked.errors.trim().split(' ').map(Number);
  const hours = (Date.parse(credentials.Expiration) - clock.now()) / 3_600_000;
  const wrong = await execute(trying, `URI=\${${VARIABLE}%/*}/${'0'.repeat(40)}; ${ASK}`, { service: SERVICE_NAME });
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
