/**
 * How to read the version of a database's data, and the version of its image. This is known for the databases that
 * write their version into a file in the data folder. The reasons are in
 * docs/decisions/0066-deploy-checks-the-result.md
 */

export interface DataFormat {
  readonly program: string;
  /**
   * Recognises the database's images. The pattern is tested against the part of an image's name after the last slash.
   */
  readonly names: RegExp;
  /** A regular expression for the name of the file in which the database notes the version of its data. */
  readonly file: string;
  /** The environment variables in which the database's image states its version, such as `PG_MAJOR`. */
  readonly variables: readonly string[];
  /** The variable that has the folder of the data. */
  readonly folderVariable?: string;
  /**
   * Matches the part of a database's version that determines the format of its data, such as `17` in PostgreSQL 17.2.
   */
  readonly major: RegExp;
  /** Whether the server opens data of an older version, and converts it irreversibly. */
  readonly converts: boolean;
}

const SERIES = /\d+\.\d+/;

export const DATA_FORMATS: readonly DataFormat[] = [
  {
    program: 'PostgreSQL',
    names: /postg|^pg|timescale/,
    file: 'PG_VERSION',
    variables: ['PG_MAJOR', 'PG_VERSION'],
    folderVariable: 'PGDATA',
    major: /^(9\.\d|\d\d)(?!\d)/,
    converts: false,
  },
  {
    program: 'MariaDB',
    names: /mariadb/,
    file: '(mariadb|mysql)_upgrade_info',
    variables: ['MARIADB_VERSION', 'MARIADB_MAJOR'],
    major: SERIES,
    converts: true,
  },
  {
    program: 'MySQL',
    names: /mysql/,
    file: 'mysql_upgrade_history',
    variables: ['MYSQL_VERSION', 'MYSQL_MAJOR'],
    major: SERIES,
    converts: true,
  },
];
