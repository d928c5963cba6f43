/** The shell scripts with which a database's own client tries a login inside the database's container. */

import { shellWord } from '../../../base/text/shell-words.ts';

/** What a script prints if the database has accepted the login. */
export const LOGIN_ACCEPTED = 'accepted';

/** The variables of a database, by their names without the image's prefix, such as `PASSWORD`. */
type Login = ReadonlyMap<string, string>;
type ListAttempts = (word: (suffix: string, fallback?: string) => string, changed: readonly string[]) => string[];

const MYSQL_CLIENT = '"$(command -v mariadb || command -v mysql)" --no-defaults -h 127.0.0.1';

const ATTEMPTS: Readonly<Record<string, ListAttempts>> = {
  // PostgreSQL's image trusts every connection from 127.0.0.1, so the client uses the container's own host name.
  postgres: (word) => [
    `PGPASSWORD=${word('PASSWORD')} PGUSER=${word('USER', 'postgres')} PGDATABASE=${word('DB')} ` +
      `psql -X -w -h "$(uname -n)" -c 'select 1'`,
  ],
  mysqld(word, changed) {
    const isRoot = (suffix: string) => suffix === 'ROOT_PASSWORD' || word('USER') === word('');
    const asRoot = `MYSQL_PWD=${word('ROOT_PASSWORD')} ${MYSQL_CLIENT} --user=root`;
    const asUser = `MYSQL_PWD=${word('PASSWORD')} ${MYSQL_CLIENT} --user=${word('USER')}`;
    const clients = new Set(changed.map((suffix) => (isRoot(suffix) ? asRoot : asUser)));
    return [...clients].map((client) => `${client} --database=${word('DATABASE')} -e 'select 1'`);
  },
  mongod: (word) => [
    `"$(command -v mongosh || command -v mongo)" --username=${word('USERNAME')} --password=${word('PASSWORD')} ` +
      `admin --eval 'db.version()'`,
  ],
  'rabbitmq-server': (word) => [`rabbitmqctl authenticate_user -- ${word('USER', 'guest')} ${word('PASS', 'guest')}`],
};

/** @param changed the variables that get other values, by their names without the image's prefix */
export function createLoginScript(server: string, login: Login, changed: readonly string[]): string | undefined {
  const attempts = ATTEMPTS[server]?.((suffix, fallback = '') => shellWord(login.get(suffix) ?? fallback), changed);
  // The shell reads the script from its standard input, which the clients must therefore leave alone.
  return attempts && `{ ${attempts.join(' && ')}; } </dev/null >/dev/null 2>&1 && echo ${LOGIN_ACCEPTED}\n`;
}
