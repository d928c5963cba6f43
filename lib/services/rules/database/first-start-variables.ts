/** The variables that a database's image reads only at its first start, such as the password. */

import { posix } from 'node:path';
import { keepsDataIn } from '../../docker/programs.ts';
import { findServerCommand, startWordsOf } from '../../docker/server-command.ts';
import { containerOf, fileOf, imageOf, mountsOf, type ServiceSpec, variableOf } from '../../docker/service-spec.ts';
import { listServerDataPlaces, readProgramCommand } from '../inventory/database-folder.ts';

/**
 * The names of users, of the database and of the client program in the command that a warning suggests for changing a
 * database's setting by hand.
 */
interface CommandNames {
  /** The database user of the running service. */
  readonly user: string;
  readonly newUser: string;
  readonly newDatabase: string;
  readonly client: 'mariadb' | 'mysql';
}

/** A database image that reads some of its variables only at its first start. */
export interface FirstStartImage {
  readonly server: string;
  /**
   * The prefixes of the image's environment variables, such as `MARIADB_` and `MYSQL_`. If a setting is given with
   * several prefixes, the first prefix in this list counts.
   */
  readonly prefixes: readonly string[];
  readonly usualUser: string;
  /**
   * The variable without which the image exits before it creates a database, and the variables that can stand in for it.
   * @default the image needs no variable
   */
  readonly required?: { readonly suffix: string; readonly unless: RegExp };
  /** For each variable, by its name without the prefix: the command that makes the change, and what to type into it. */
  readonly commands: Readonly<Record<string, (names: CommandNames) => readonly [string, string?]>>;
}

const WITH_NEW_PASSWORD = "IDENTIFIED BY 'NEW_PASSWORD'";

/** How an account changes its own password. MariaDB needs the function `PASSWORD()`, which MySQL 8 rejects. */
const SET_OWN_PASSWORD = {
  mariadb: "SET PASSWORD = PASSWORD('NEW_PASSWORD');",
  mysql: "SET PASSWORD = 'NEW_PASSWORD';",
} as const;

/**
 * The database images that read variables such as the password only at their first start. Source: the pages of these
 * images on Docker Hub.
 */
const FIRST_STARTS: readonly FirstStartImage[] = [
  {
    server: 'postgres',
    prefixes: ['POSTGRES_'],
    usualUser: 'postgres',
    required: { suffix: 'PASSWORD', unless: /^POSTGRES_HOST_AUTH_METHOD=/ },
    commands: {
      PASSWORD: ({ user }) => [`psql -U ${user} -d postgres -c "\\password"`],
      USER: ({ user, newUser }) => [`createuser -U ${user} --superuser --pwprompt ${newUser}`],
      DB: ({ user, newDatabase }) => [`createdb -U ${user} ${newDatabase}`],
    },
  },
  {
    server: 'mysqld',
    prefixes: ['MARIADB_', 'MYSQL_'],
    usualUser: 'USER',
    required: { suffix: 'ROOT_PASSWORD', unless: /^(MARIADB|MYSQL)_(ALLOW_EMPTY|RANDOM_ROOT|ROOT_PASSWORD_HASH)/ },
    commands: {
      ROOT_PASSWORD: ({ client }) => [
        `${client} -u root -p`,
        `ALTER USER IF EXISTS 'root'@'%' ${WITH_NEW_PASSWORD}, 'root'@'localhost' ${WITH_NEW_PASSWORD};`,
      ],
      // The account changes its own password, because root's password is often random.
      PASSWORD: ({ client, user }) => [`${client} -u ${user} -p`, SET_OWN_PASSWORD[client]],
      USER: ({ client, user, newUser }) => [`${client} -u root -p`, `RENAME USER '${user}'@'%' TO '${newUser}'@'%';`],
      DATABASE: ({ client, user, newDatabase: name }) => [
        `${client} -u root -p`,
        `CREATE DATABASE \`${name}\`; GRANT ALL ON \`${name}\`.* TO '${user}'@'%';`,
      ],
    },
  },
  {
    server: 'mongod',
    prefixes: ['MONGO_INITDB_ROOT_'],
    usualUser: 'USER',
    commands: {
      PASSWORD: ({ user }) => [`mongosh -u ${user} admin`, `db.changeUserPassword('${user}', passwordPrompt())`],
      USERNAME: ({ user, newUser }) => [
        `mongosh -u ${user} admin`,
        `db.createUser({ user: '${newUser}', pwd: passwordPrompt(), roles: ['root'] })`,
      ],
    },
  },
  {
    server: 'rabbitmq-server',
    prefixes: ['RABBITMQ_DEFAULT_'],
    usualUser: 'guest',
    commands: {
      PASS: ({ user }) => ['sh', `rabbitmqctl change_password ${user} NEW_PASSWORD`],
      USER: ({ newUser }) => [
        'sh',
        `rabbitmqctl add_user ${newUser} PASSWORD && rabbitmqctl set_permissions ${newUser} '.*' '.*' '.*'`,
      ],
    },
  },
];

/**
 * Finds the database of a service, and the volume with its data. The mounted data tells which service is the database,
 * because an app may get the same variables from an `env_file`.
 */
export function findFirstStartImage(
  spec: ServiceSpec,
): { readonly database: FirstStartImage; readonly volume: string } | undefined {
  const command = findServerCommand(startWordsOf(spec))?.text ?? readProgramCommand(spec);
  const service = { image: imageOf(spec), command: command || undefined };
  const candidates = mountsOf(spec).flatMap(({ Source: volume, Target, ReadOnly }) => {
    const database = FIRST_STARTS.find(({ server }) => keepsDataIn(server, Target ?? '', service));
    return volume && database && !ReadOnly ? [{ database, volume }] : [];
  });
  const [place] = listServerDataPlaces({ spec, image: undefined });
  return candidates.find(({ volume }) => volume === place?.volume) ?? candidates[0];
}

/**
 * Reads a database's variable from a spec. For `NAME_FILE`, the value is the name of the secret, which changes with its
 * content.
 */
export function readFirstStartVariable(spec: ServiceSpec, { prefixes }: FirstStartImage, suffix: string) {
  for (const variable of prefixes.map((prefix) => `${prefix}${suffix}`)) {
    const value = variableOf(spec, variable);
    const file = variableOf(spec, `${variable}_FILE`);
    if (value) return { variable, value, isFile: false };
    const secret = containerOf(spec).Secrets?.find((one) => posix.resolve('/run/secrets', fileOf(one)) === file);
    if (file) return { variable, value: secret?.SecretName ?? file, isFile: true };
  }
  return undefined;
}

export function chooseCommandNames(database: FirstStartImage, current: ServiceSpec, spec: ServiceSpec): CommandNames {
  const readSafeName = (serviceSpec: ServiceSpec, ...suffixes: readonly [string, string]): string | undefined => {
    const setting = suffixes.map((suffix) => readFirstStartVariable(serviceSpec, database, suffix)).find(Boolean);
    // A name with special characters gets a placeholder, because a shell or SQL could interpret those characters.
    return setting && (!setting.isFile && /^\w[\w.-]*$/.test(setting.value) ? setting.value : suffixes[0]);
  };
  return {
    user: readSafeName(current, 'USER', 'USERNAME') ?? database.usualUser,
    newUser: readSafeName(spec, 'USER', 'USERNAME') ?? database.usualUser,
    newDatabase: readSafeName(spec, 'DATABASE', 'DB') ?? 'DATABASE',
    client: isMariaDb(spec) ? 'mariadb' : 'mysql',
  };
}

/** An image that you have built or renamed tells nothing, but only MariaDB's image reads variables with its prefix. */
function isMariaDb(spec: ServiceSpec): boolean {
  const hasOwnVariable = containerOf(spec).Env?.some((one) => one.startsWith('MARIADB_')) === true;
  const image = imageOf(spec);
  return /mariadb/.test(image) || (hasOwnVariable && !/mysql/.test(image));
}
