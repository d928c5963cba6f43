import { rm } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import { z } from 'zod';
import { AgentChannel } from './agent-channel.ts';
import { closeServer, listening } from './listening.ts';
import { readRequest, writeResponse } from './node-http.ts';
import { ServiceError } from './protocol/service-error.ts';
import type { Region } from './region.ts';
import type { ServiceRequest, ServiceResponse } from './service.ts';

/** What machines reach besides AWS's APIs. */
export interface Sites {
  readonly registry: Site;
  /** Debian's archive, through a proxy. */
  readonly archive: Site;
  /** AWS's bucket with the SSM agent. */
  readonly agentBucket: Site;
}

interface Site {
  handle(request: ServiceRequest): ServiceResponse | Promise<ServiceResponse>;
}

/** Headers in which the machines' proxy names the sender's address and the region's port. */
const SOURCE = 'x-lab-source';
const PORT = 'x-lab-port';

/** Crashes the kernel, or cuts the power. Machines share this computer's kernel, so the lab does it in their place. */
const SYSRQ = /echo ([co]) > \/proc\/sysrq-trigger/;

const Poll = z.object({ agent: z.string().min(1) });
const Refusal = z.object({ commandId: z.string() });
const Report = z.object({
  commandId: z.string(),
  status: z.enum(['Success', 'Failed', 'TimedOut']),
  exitCode: z.number().int(),
  stdout: z.string(),
  stderr: z.string(),
  agentError: z.string().optional(),
});

export interface Gateway {
  close(): Promise<void>;
}

/**
 * Serves the region to real machines on a unix socket. Port 80 is instance metadata. Port 443 serves the AWS APIs, the
 * registry and the agent's bucket, port 3142 the package archive, port 4566 the AWS APIs and the agents. The sender's
 * private address identifies the machine.
 */
export async function serveGateway(region: Region, socketPath: string, sites: Sites): Promise<Gateway> {
  const channel = new AgentChannel(region.host.agent, region.context.clock);

  async function answer(request: ServiceRequest, gone: AbortSignal): Promise<ServiceResponse> {
    const source = request.headers[SOURCE] ?? '';
    const port = request.headers[PORT];
    if (port === '80') return region.metadata(source, request);
    if (port === '443') return secureSite(request).handle(request);
    if (port === '3142') return sites.archive.handle(request);
    if (port !== '4566')
      return json(404, { error: `${PORT} is ${port ?? 'missing'}; 80, 443, 3142 and 4566 are served` });
    return request.path.startsWith('/_lab/agent/') ? agentRequest(source, request, gone) : region.handle(request);
  }

  function secureSite({ path, headers }: ServiceRequest): Site {
    if (path.startsWith('/v2/')) return sites.registry;
    return headers['host']?.startsWith('s3.') ? sites.agentBucket : region;
  }

  async function agentRequest(source: string, request: ServiceRequest, gone: AbortSignal): Promise<ServiceResponse> {
    const instanceId = region.instanceAt(source);
    if (instanceId === undefined) return json(404, { error: `no instance has the address ${source}` });
    if (request.path === '/_lab/agent/contact') {
      return region.host.agent.contact(instanceId) ? json(200, {}) : json(403, { error: 'AccessDeniedException' });
    }
    if (request.path === '/_lab/agent/poll') {
      const poll = Poll.safeParse(parseJson(request.body));
      if (!poll.success) return json(400, { error: z.prettifyError(poll.error) });
      const tasks = await channel.poll(instanceId, poll.data.agent, gone);
      const key = tasks.map(({ script }) => SYSRQ.exec(script)?.[1]).find(Boolean);
      if (key === 'o') await region.ec2.switchOff(instanceId);
      if (key === 'c') await region.internals.ec2.fleet.freeze(instanceId);
      return json(200, { tasks: key === undefined ? tasks : [] });
    }
    if (request.path === '/_lab/agent/refuse') {
      const refusal = Refusal.safeParse(parseJson(request.body));
      if (!refusal.success) return json(400, { error: z.prettifyError(refusal.error) });
      channel.refuse(instanceId, refusal.data.commandId);
      return json(200, {});
    }
    if (request.path !== '/_lab/agent/report')
      return json(404, { error: `${request.path} does not exist. Use contact, poll, refuse or report` });
    const report = Report.safeParse(parseJson(request.body));
    if (!report.success) return json(400, { error: z.prettifyError(report.error) });
    channel.report(instanceId, report.data);
    return json(200, {});
  }

  const server = createServer((message, response) => {
    const gone = whenGone(response);
    readRequest(message)
      .then((request) => answer(request, gone))
      .then(
        (result) => writeResponse(response, result),
        (error: unknown) => writeResponse(response, failed(error)),
      );
  });
  await rm(socketPath, { force: true });
  await listening(server, { path: socketPath });
  return {
    close: async () => {
      channel.close();
      await closeServer(server);
    },
  };
}

/** Aborts when the connection closes before the answer. */
function whenGone(response: ServerResponse): AbortSignal {
  const controller = new AbortController();
  response.once('close', () => {
    if (!response.writableFinished) controller.abort();
  });
  return controller.signal;
}

/** `undefined` when the text is not JSON. No schema accepts that. */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function json(status: number, body: unknown): ServiceResponse {
  return { status, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
}

function failed(error: unknown): ServiceResponse {
  if (error instanceof ServiceError) return json(error.status, { code: error.code, error: error.message });
  return json(500, { error: String(error) });
}
