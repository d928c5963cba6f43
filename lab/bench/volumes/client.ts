import { Connection, DatabaseError } from './connection.ts';
import { type MachineProcess, processesNamed } from './processes.ts';
import { repeat } from './repeat.ts';

/** A transaction that the database has acknowledged. */
export interface Commit {
  readonly number: number;
  /** Milliseconds since the epoch. */
  readonly at: number;
  /** The server that took it. */
  readonly server: MachineProcess;
}

const PAUSE_MS = 100;
/** Looking for the server reads all of /proc, so only every third try does that. */
const SEARCH_EVERY = 3;

/**
 * Writes ten rows a second to whichever PostgreSQL runs in a lab, and notes each commit. It uses the Unix socket in the
 * container, so the service needs no port, and a server that starts in the wrong place gets the writes too.
 */
export class Client implements AsyncDisposable {
  readonly #lab: string;
  readonly #isWanted: (server: MachineProcess) => boolean;
  readonly #writing: AsyncDisposable;
  #avoided: string | undefined;
  #commits: Commit[] = [];
  #open: { readonly connection: Connection; readonly server: MachineProcess } | undefined;
  #tries = 0;
  #problem = '';

  /** @param isWanted chooses among several databases */
  constructor(lab: string, isWanted: (server: MachineProcess) => boolean = () => true) {
    this.#lab = lab;
    this.#isWanted = isWanted;
    this.#writing = repeat(PAUSE_MS, () => this.#write());
  }

  get commits(): readonly Commit[] {
    return this.#commits;
  }

  /** Why the last write failed. Empty after a commit. */
  get problem(): string {
    return this.#problem;
  }

  /** Stops writing to this machine. A Unix socket would outlast the loss of its network. */
  avoid(instanceId: string): void {
    this.#avoided = instanceId;
    this.#open?.connection.close();
  }

  /** Returns the commits that the database no longer has, and forgets them. @throws DatabaseError */
  async takeLost(): Promise<readonly Commit[]> {
    const noted = [...this.#commits];
    const { connection } = await this.#connect();
    const kept = new Set((await connection.query('select number from commits')).map(Number));
    connection.close();
    const lost = new Set(noted.filter(({ number }) => !kept.has(number)));
    this.#commits = this.#commits.filter((commit) => !lost.has(commit));
    return [...lost];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#open?.connection.close();
    await this.#writing[Symbol.asyncDispose]();
    this.#open?.connection.close();
  }

  async #write(): Promise<void> {
    // A row whose answer was lost may exist, so no number is used twice.
    this.#tries += 1;
    const number = this.#tries;
    if (this.#open === undefined && number % SEARCH_EVERY !== 0) return;
    try {
      this.#open ??= await this.#connect();
      await this.#open.connection.query(`insert into commits values (${number})`);
      this.#commits.push({ number, at: Date.now(), server: this.#open.server });
      this.#problem = '';
    } catch (error) {
      if (!(error instanceof DatabaseError)) throw error;
      this.#open = undefined;
      this.#problem = error.message;
    }
  }

  async #connect(): Promise<{ connection: Connection; server: MachineProcess }> {
    const servers = processesNamed(this.#lab, 'postgres').filter(({ instanceId }) => instanceId !== this.#avoided);
    const server = servers.find(({ pid }) => pid === this.#open?.server.pid) ?? servers.find(this.#isWanted);
    if (server === undefined) throw new DatabaseError('no server runs');
    const connection = await Connection.open(socketOf(server));
    await connection.query('create table if not exists commits (number integer primary key)');
    return { connection, server };
  }
}

export function socketOf({ pid }: MachineProcess): string {
  return `/proc/${pid}/root/run/postgresql/.s.PGSQL.5432`;
}
