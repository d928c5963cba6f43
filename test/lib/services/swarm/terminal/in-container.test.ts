import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { OperateError, RequestNotSentError } from '../../../../../lib/operate/errors.ts';
import { runInNewTask } from '../../../../../lib/services/swarm/terminal/in-container.ts';
import type { OperatorStreams } from '../../../../../lib/services/swarm/terminal/streams.ts';
import { withoutPrograms } from '../../../../support/computer.ts';
import { awsError, fakeSsm } from '../../../../support/fake-aws.ts';
import { createOperateWorld } from '../../../operate/world.ts';
import { TerminalMachine } from './terminal-machine.ts';

const MIGRATION = { service: 'shop_web', command: ['./migrate'], env: [], user: '', directory: '' };
const STREAMS: OperatorStreams = {
  input: undefined,
  isTerminal: false,
  size: () => ({ rows: 24, columns: 80 }),
  onResize: () => () => {},
  onInterrupt: () => () => {},
  write: async () => {},
};

/** Runs a migration that gets one session to each of these machines. AWS denies all further sessions. */
async function migrate(machines: TerminalMachine[], streams = STREAMS): Promise<number> {
  const { operator } = await createOperateWorld();
  const ssm = fakeSsm((command) => {
    if (command !== 'StartSessionCommand') return { $metadata: {} };
    const ticket = machines.shift()?.host.ticket;
    if (ticket === undefined) throw awsError('AccessDeniedException');
    return { $metadata: {}, SessionId: 'ana-1', StreamUrl: ticket.streamUrl, TokenValue: ticket.token };
  });
  return runInNewTask({ ...operator, aws: { ...operator.aws, ssm } }, MIGRATION, streams, () => {});
}

describe('a command in a new task', { skip: withoutPrograms('openssl') }, () => {
  it('counts as not started if its first session is refused', () => assert.rejects(migrate([]), RequestNotSentError));

  it('counts as started if only the session that removes its service is refused', async () => {
    await using manager = await TerminalMachine.create();
    await using worker = await TerminalMachine.create();
    const noteContainer = mock.fn();
    const ending = migrate([manager, worker], { ...STREAMS, noteContainer }).catch((thrown: unknown) => thrown);
    const onManager = await manager.greet();
    await onManager.receive();
    await onManager.send('A', { machine: 'i-2', container: 'c', service: 'once' });
    const onWorker = await worker.greet();
    await onWorker.receive();
    await onWorker.send('A', {});
    await onWorker.send('Z', { code: 0 });
    manager.host.end();
    const error = await ending;
    assert.ok(error instanceof OperateError && !(error instanceof RequestNotSentError), String(error));
    assert.match(error.message, /the command has ended, but no manager can remove once/);
    assert.equal(noteContainer.mock.callCount(), 1);
  });
});
