import { connect, type TLSSocket } from 'node:tls';
import { errorCode, errorMessage, isAwsError, isInvalidDocument } from '../../../aws/errors.ts';
import { openDataChannel } from '../../../aws/ssm/session-manager/data-channel.ts';
import { startTerminal } from '../../../aws/ssm/session-manager/start-terminal.ts';
import { askForPolicy } from '../../../base/team-policies.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { type ArmouredStream, armoured } from './armour.ts';
import { encodeFrame, type Frame, framesOf } from './frames.ts';

/** An encrypted connection to the program of the document `terminal` on a machine. */
export interface MachineTerminal {
  readonly instanceId: string;
  /** Resolves when there is room for more. Fails if the session has ended, although frames may wait for `receive`. */
  send(kind: string, content?: Buffer | string | object): Promise<void>;
  /** The next frame. @throws OperateError `SessionLost` if the connection ends before the program's last frame */
  receive(): Promise<Frame>;
  /** Ends the program, unless it has ended by itself. */
  close(): void;
}

const SIGN_OF_LIFE_MS = 15_000;
/** A busy machine needs some seconds to begin. */
const GREETING_MS = 30_000;
/** An exit code, a refusal, or where the container is. The program ends after it. */
const LAST: ReadonlySet<string> = new Set(['Z', 'F', 'P']);

/** @throws AWS's errors, OperateError `CommandRefused`, or `SessionLost` if the machine can't answer */
export async function openTerminal(
  { aws, cluster, patience }: Pick<Operator, 'aws' | 'cluster' | 'patience'>,
  instanceId: string,
): Promise<MachineTerminal> {
  const session = await startTerminal(aws.ssm, cluster, instanceId).catch((error: unknown) => {
    throw explained(instanceId, error);
  });
  const channel = openDataChannel(session.ticket, session.resume);
  let hasEnded = false;
  const close = () => {
    channel.destroy();
    if (hasEnded) return;
    hasEnded = true;
    // The machine notices the closed connection only after some minutes.
    session.terminate().catch((error: unknown) => {
      if (!isAwsError(error)) throw error;
    });
  };
  const greetingMs = Math.max(GREETING_MS, (patience?.secondsFor(instanceId) ?? 0) * 1000);
  const tooLong = setTimeout(() => channel.destroy(new Error('it does not answer')), greetingMs);
  try {
    const inside = await armoured(channel);
    // The key is new in each session, and Systems Manager has checked who the machine is.
    const secure = connect({ socket: inside.stream, rejectUnauthorized: false });
    // The next call of `receive` or `send` reports it.
    secure.on('error', () => {});
    const receive = receiver(instanceId, secure, inside);
    const terminal: MachineTerminal = {
      instanceId,
      async receive() {
        const frame = await receive();
        hasEnded ||= LAST.has(frame.kind);
        return frame;
      },
      send: (kind, content) =>
        new Promise((resolve, reject) => {
          const done = (error?: Error | null) => {
            if (error || channel.destroyed) reject(lostError(instanceId, inside, error));
            else resolve();
          };
          secure.write(encodeFrame(kind, content), done);
        }),
      close,
    };
    // Without it, the machine ends the command after a minute.
    const signs = setInterval(() => void terminal.send('P').catch(() => {}), SIGN_OF_LIFE_MS);
    channel.once('close', () => clearInterval(signs));
    return terminal;
  } catch (error) {
    close();
    throw explained(instanceId, error);
  } finally {
    clearTimeout(tooLong);
  }
}

function receiver(instanceId: string, secure: TLSSocket, inside: ArmouredStream): MachineTerminal['receive'] {
  const frames = framesOf(secure);
  return async () => {
    const { value, done } = await frames.next().catch((error: unknown) => {
      throw lostError(instanceId, inside, error);
    });
    if (done === true) throw lostError(instanceId, inside);
    return value;
  };
}

function lostError(instanceId: string, inside: ArmouredStream, error?: unknown): OperateError {
  const reason = inside.lastWords() || (error ? errorMessage(error) : 'it ended the session');
  const what = `the connection to ${instanceId} is lost: ${reason}. It is unknown whether the command ended`;
  return new OperateError('SessionLost', what, 'See `everswarm status`.');
}

function explained(instanceId: string, error: unknown): unknown {
  if (isInvalidDocument(error)) {
    const found = "the cluster doesn't know this command yet, because it is older than this program";
    return new OperateError('CommandRefused', found, 'Run `npx cdk deploy`.');
  }
  if (errorCode(error) === 'AccessDeniedException') {
    const remedy = askForPolicy('deploy');
    return new OperateError('CommandRefused', `permission denied: ${errorMessage(error)}`, remedy, error);
  }
  if (isAwsError(error) && errorCode(error) !== 'TargetNotConnected') return error;
  const found = `can't connect to ${instanceId}: ${errorMessage(error)}`;
  return new OperateError('SessionLost', found, 'See `everswarm status`, and `everswarm doctor`.');
}
