import { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import type { ServiceInputTypes } from '@aws-sdk/client-ssm';
import { encodeFrame, type Frame, readFrames } from '../../../../../lib/services/swarm/terminal/frames.ts';
import { type MachineTerminal, openTerminal } from '../../../../../lib/services/swarm/terminal/open-terminal.ts';
import { createCertificate } from '../../../../support/certificate.ts';
import { emptyEc2In, fakeEc2, fakeLambda, fakeSsm } from '../../../../support/fake-aws.ts';
import { SessionHost } from '../../../aws/ssm/session-manager/session-host.ts';

/** A machine with a terminal, and the operator's connection to it. */
export class TerminalMachine implements AsyncDisposable {
  readonly host: SessionHost;
  /** The names of the calls to Systems Manager. */
  readonly calls: string[] = [];
  /** What StartSession throws. */
  refusal: Error | undefined;

  private constructor(host: SessionHost) {
    this.host = host;
  }

  static async create(): Promise<TerminalMachine> {
    return new TerminalMachine(await SessionHost.create());
  }

  open(): Promise<MachineTerminal> {
    const ssm = fakeSsm((command: string, _input: ServiceInputTypes) => {
      this.calls.push(command.replace('Command', ''));
      if (this.refusal !== undefined) throw this.refusal;
      const { streamUrl, token } = this.host.ticket;
      return { $metadata: {}, SessionId: 'ana-1', StreamUrl: streamUrl, TokenValue: token };
    });
    const unused = () => {
      throw new Error('unexpected call');
    };
    const aws = { ssm, ec2: fakeEc2(unused), ec2In: emptyEc2In, lambda: fakeLambda(unused) };
    return openTerminal({ cluster: 'demo', aws }, 'i-1');
  }

  /** Greets as `templates/everswarm/terminal` does, and returns the machine's end of the encrypted connection. */
  async greet() {
    const pair = await createCertificate(['test'], 2);
    const inside = new Duplex({
      read() {},
      write: (chunk: Buffer, _encoding, done) => {
        this.host.say(`${chunk.toString('base64')}\n`);
        done();
      },
    });
    let line = '';
    this.host.onInput = (bytes) => {
      const lines = (line + bytes.toString()).split('\n');
      line = lines.pop() ?? '';
      for (const one of lines) inside.push(Buffer.from(one, 'base64'));
    };
    const secure = new TLSSocket(inside, { isServer: true, ...pair });
    secure.on('error', () => {});
    this.host.say('Welcome!\r\n\neverswarm-terminal 1\n');
    const frames = readFrames(secure);
    return {
      async receive(): Promise<Frame | undefined> {
        return (await frames.next()).value ?? undefined;
      },
      send: (kind: string, content: object | string = '') =>
        new Promise((resolve) => secure.write(encodeFrame(kind, content), resolve)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.host[Symbol.asyncDispose]();
  }
}
