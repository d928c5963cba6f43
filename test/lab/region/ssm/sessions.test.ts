import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import type { StartSessionCommandInput } from '@aws-sdk/client-ssm';
import { startLabServer } from '../../../../lab/lab-server.ts';
import { openDataChannel } from '../../../../lib/aws/ssm/session-manager/data-channel.ts';
import type { ChannelTicket } from '../../../../lib/aws/ssm/session-manager/ticket.ts';
import { commanded } from '../support/commanded.ts';
import { codeOf, given } from '../support/lab-region.ts';

const NO_PAGES = { status: 404, headers: {}, body: '' };

/** A lab with a machine, whose terminals run on this computer. */
async function withTerminal(use: (lab: Awaited<ReturnType<typeof prepare>>) => Promise<void>): Promise<void> {
  const lab = await prepare();
  try {
    await use(lab);
  } finally {
    await lab.server.close();
  }
}

async function prepare() {
  const { lab, instanceId, connect } = await commanded();
  const server = await startLabServer(lab.region, { control: async () => NO_PAGES, console: async () => NO_PAGES }, 0);
  const start = (extra: Partial<StartSessionCommandInput> = {}) =>
    lab.ssm.startSession({ Target: instanceId, ...extra });
  const run = async (command: string) => {
    const DocumentName = 'AWS-StartInteractiveCommand';
    const started = await start({ DocumentName, Parameters: { command: [command] } });
    const id = given(started.SessionId);
    const resume = async () => ticketOf(await lab.ssm.resumeSession({ SessionId: id }));
    return { id, channel: openDataChannel(ticketOf(started), resume) };
  };
  connect();
  return { ...lab, instanceId, server, start, run };
}

function ticketOf({ StreamUrl, TokenValue }: { StreamUrl?: string; TokenValue?: string }): ChannelTicket {
  return { streamUrl: given(StreamUrl), token: given(TokenValue) };
}

async function heard(channel: Duplex, what: string): Promise<void> {
  let all = '';
  while (!all.includes(what)) all += String((await once(channel, 'data'))[0]);
}

describe('Session Manager', () => {
  it('runs a command on a terminal, and ends with it', () =>
    withTerminal(async ({ run }) => {
      const { channel } = await run('test -t 0 && read name && echo "hello $name"');
      channel.write('Ana\r');
      assert.match(await text(channel), /hello Ana\r\n$/);
    }));

  it('ends with a command that leaves much input unread', () =>
    withTerminal(async ({ run }) => {
      const { channel } = await run('stty raw -echo; echo begun; head -c 1 > /dev/null; sleep 1; echo ended');
      await heard(channel, 'begun');
      channel.write(Buffer.alloc(200_000, 'x'));
      assert.match(await text(channel), /ended\n$/);
    }));

  it('ends the command if somebody terminates the session', () =>
    withTerminal(async ({ run, ssm }) => {
      const { id, channel } = await run('echo begun; sleep 1000');
      await heard(channel, 'begun');
      const ended = text(channel);
      await ssm.terminateSession({ SessionId: id });
      await ended;
      assert.equal(await codeOf(ssm.resumeSession({ SessionId: id })), 'DoesNotExistException');
    }));

  it('refuses missing agents, and documents that are no sessions or do not exist', () =>
    withTerminal(async ({ start, region, instanceId }) => {
      assert.equal(await codeOf(start({ DocumentName: 'say' })), 'InvalidDocument');
      assert.equal(await codeOf(start({ DocumentName: 'gone' })), 'InvalidDocument');
      region.internals.ssm.agents.lost(instanceId);
      assert.equal(await codeOf(start()), 'TargetNotConnected');
    }));

  it('connects only clients with the newest token', () =>
    withTerminal(async ({ start, ssm }) => {
      const started = await start();
      await ssm.resumeSession({ SessionId: started.SessionId });
      const socket = new WebSocket(given(started.StreamUrl));
      socket.addEventListener('open', () => socket.send(JSON.stringify({ TokenValue: started.TokenValue })));
      const [{ code }] = await once(socket, 'close');
      assert.equal(code, 1003);
    }));
});
