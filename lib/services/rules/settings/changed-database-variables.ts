/** Warns of a new value that a database ignores, because its image reads the variable only at the first start. */

import { posix } from 'node:path';
import { keepsDataIn } from '../../docker/programs.ts';
import { containerOf, fileOf, imageOf, mountsOf, type ServiceSpec, variableOf } from '../../docker/service-spec.ts';
import { asWarning } from '../findings.ts';
import type { ServiceCheck } from '../rule.ts';

/**
 * The names of users, of the database and of the client program in the command that a warning suggests for changing a
 * database's setting by hand.
 */
interface CommandNames {
  /** The database user of the running service. */
  readonly user: string;
  readonly newUser: string;
  readonly newDatabase: string;
  readonly mysql: string;
}

/** A database image that reads some of its variables only at its first start. */
interface FirstStart {
  readonly server: string;
  /**
   * The prefixes of the image's environment variables, such as `MARIADB_` and `MYSQL_`. If a setting is given with
   * several prefixes, the first prefix in this list counts.
   */
  readonly prefixes: readonly string[];
  readonly usualUser: string;
  /** For each variable, by its name without the prefix: the command that makes the change, and what to type into it. */
  readonly commands: Readonly<Record<string, (names: CommandNames) => readonly [string, string?]>>;
}

const WITH_NEW_PASSWORD = "IDENTIFIED BY 'NEW_PASSWORD'";

/**
 * The database images that read variables such as the password only at their first start. Source: the pages of these
 * images on Docker Hub.
 */
const FIRST_STARTS: readonly FirstStart[] = [
  {
    server: 'postgres',
    prefixes: ['POSTGRES_'],
    usualUser: 'postgres',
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
    commands: {
      ROOT_PASSWORD: ({ mysql }) => [
        mysql,
        `ALTER USER IF EXISTS 'root'@'%' ${WITH_NEW_PASSWORD}, 'root'@'localhost' ${WITH_NEW_PASSWORD};`,
      ],
      PASSWORD: ({ mysql, user }) => [mysql, `ALTER USER '${user}'@'%' ${WITH_NEW_PASSWORD};`],
      USER: ({ mysql, user, newUser }) => [mysql, `RENAME USER '${user}'@'%' TO '${newUser}'@'%';`],
      DATABASE: ({ mysql, user, newDatabase: name }) => [
        mysql,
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
 * Warns of a changed variable that a database reads only at its first start. The mounted data tells which service is
 * the database, because an app may get the same variables from an `env_file`.
 */
export const warnOfIgnoredDatabaseVariables: ServiceCheck = ({ name, spec, current }) => {
  if (current === undefined) return [];
  const keptVolumePaths = mountsOf(spec)
    .filter(({ Source, ReadOnly }) => Source && !ReadOnly && mountsOf(current).some((one) => one.Source === Source))
    .map(({ Target }) => Target ?? '');
  const { Command, Args } = containerOf(spec);
  const service = { image: imageOf(spec), command: [Command ?? [], Args ?? []].flat().join(' ') || undefined };
  const database = FIRST_STARTS.find(({ server }) =>
    keptVolumePaths.some((folder) => keepsDataIn(server, folder, service)),
  );
  if (database === undefined) return [];
  const warnings = Object.entries(database.commands).flatMap(([suffix, formatCommand]) => {
    const oldSetting = readSetting(current, database, suffix);
    const newSetting = readSetting(spec, database, suffix);
    if (newSetting === undefined || oldSetting?.value === newSetting.value) return [];
    const [command, input] = formatCommand(chooseCommandNames(database, current, spec));
    const effect = suffix.includes('PASS') ? 'the old password stays valid, and any other fails' : 'nothing changes';
    // If a variable changes between a plain value and a secret file (`_FILE`), the two can't be compared, so the
    // warning says "may get".
    const gets = oldSetting !== undefined && oldSetting.isFile !== newSetting.isFile ? 'may get' : 'gets';
    const found = `${name} ${gets} another ${newSetting.variable}, but reads it only at its first start. So ${effect}`;
    const there = input === undefined ? '' : `\nand there: ${input}`;
    return [`${found}. To change it in the database:\neverswarm exec ${spec.Name} ${command}${there}`];
  });
  return warnings.map(asWarning);
};

/**
 * Reads a database's variable from a spec. For `NAME_FILE`, the value is the name of the secret, which changes with its
 * content.
 */
function readSetting(spec: ServiceSpec, { prefixes }: FirstStart, suffix: string) {
  for (const variable of prefixes.map((prefix) => `${prefix}${suffix}`)) {
    const value = variableOf(spec, variable);
    const file = variableOf(spec, `${variable}_FILE`);
    if (value) return { variable, value, isFile: false };
    const secret = containerOf(spec).Secrets?.find((one) => posix.resolve('/run/secrets', fileOf(one)) === file);
    if (file) return { variable, value: secret?.SecretName ?? file, isFile: true };
  }
  return undefined;
}

function chooseCommandNames(database: FirstStart, current: ServiceSpec, spec: ServiceSpec): CommandNames {
  const readSafeName = (serviceSpec: ServiceSpec, ...suffixes: readonly [string, string]): string | undefined => {
    const setting = suffixes.map((suffix) => readSetting(serviceSpec, database, suffix)).find(Boolean);
    // A name with special characters gets a placeholder, because a shell or SQL could interpret those characters.
    return setting && (!setting.isFile && /^\w[\w.-]*$/.test(setting.value) ? setting.value : suffixes[0]);
  };
  return {
    user: readSafeName(current, 'USER', 'USERNAME') ?? database.usualUser,
    newUser: readSafeName(spec, 'USER', 'USERNAME') ?? database.usualUser,
    newDatabase: readSafeName(spec, 'DATABASE', 'DB') ?? 'DATABASE',
    mysql: `${/mariadb/.test(imageOf(spec)) ? 'mariadb' : 'mysql'} -u root -p`,
  };
}
