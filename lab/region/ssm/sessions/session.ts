import type { Fleet } from '../../../machines/fleet.ts';

/** Session Manager's sessions. */
export interface Sessions {
  /** By id. */
  readonly open: Map<string, Session>;
  /** Where clients connect, e.g. `http://127.0.0.1:4566`. Known once the lab listens. */
  endpoint: string | undefined;
  /** While this is set, each WebSocket gets status 403 with the body that it returns. StartSession still succeeds. */
  socketRefusal?: (sessionId: string) => string;
  readonly fleet: Pick<Fleet, 'terminal' | 'isReachable'>;
}

export interface Session {
  readonly id: string;
  readonly instanceId: string;
  /** The `aws:userid` of who started it. */
  readonly owner: string;
  readonly command: string;
  /** Valid until the next one. */
  token: string;
  /** Ends the session. Set by what carries it. */
  end: () => void;
}

/** Below it is a path for each session. */
export const SESSIONS_PATH = '/_lab/sessions/';
