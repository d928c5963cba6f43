import type { Agent } from 'node:http';

/**
 * A ticket is what it takes to connect to a session of Session Manager: the WebSocket's URL and a token. `StartSession`
 * and `ResumeSession` return them.
 */
export interface ChannelTicket {
  readonly streamUrl: string;
  /** The token that opens the connection. It is empty if the session has ended. */
  readonly token: string;
  /** The signed HTTP headers that prove who connects. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Connects through the user's proxy. @default a direct connection */
  readonly agent?: Agent | undefined;
}
