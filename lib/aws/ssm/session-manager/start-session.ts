import {
  ResumeSessionCommand,
  type SSMClient,
  StartSessionCommand,
  type StartSessionResponse,
  TerminateSessionCommand,
} from '@aws-sdk/client-ssm';
import { findClientAgent } from '../../calls/client-agent.ts';
import type { ChannelTicket } from './ticket.ts';

export interface StartedSession {
  readonly ticket: ChannelTicket;
  /** Asks AWS for a new ticket, with which a broken connection can be replaced. */
  resume(): Promise<ChannelTicket>;
  terminate(): Promise<void>;
}

/** Starts a session of Session Manager on a machine. @throws AWS's errors */
export async function startSession(ssm: SSMClient, Target: string, DocumentName: string): Promise<StartedSession> {
  const started = await ssm.send(new StartSessionCommand({ Target, DocumentName }));
  const { SessionId } = started;
  return {
    ticket: await signTicket(ssm, started),
    resume: async () => await signTicket(ssm, await ssm.send(new ResumeSessionCommand({ SessionId }))),
    async terminate() {
      await ssm.send(new TerminateSessionCommand({ SessionId }));
    },
  };
}

/**
 * Signs the request that opens a session's connection. Since version 1.2.764.0 of AWS's plugin, the oldest that AWS
 * supports, Session Manager expects that, and the right `ssmmessages:OpenDataChannel`.
 * Source: https://docs.aws.amazon.com/systems-manager/latest/userguide/plugin-version-history.html
 */
async function signTicket(
  { config }: Pick<SSMClient, 'config'>,
  { StreamUrl = '', TokenValue = '' }: Pick<StartSessionResponse, 'StreamUrl' | 'TokenValue'>,
): Promise<ChannelTicket> {
  if (StreamUrl === '') return { streamUrl: '', token: '' };
  const { protocol, hostname, host, pathname: path, searchParams } = new URL(StreamUrl);
  const request = {
    method: 'GET',
    protocol,
    hostname,
    path,
    query: Object.fromEntries(searchParams),
    headers: { host },
  };
  const signer = await config.signer();
  const { headers } = await signer.sign(request, { signingService: 'ssmmessages' });
  const { host: _, ...others } = headers;
  return { streamUrl: StreamUrl, token: TokenValue, headers: others, agent: findClientAgent({ config }, StreamUrl) };
}
