import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { planWeb, web } from '../updates/planning.ts';

const database =
  (image: string, Target: string, Source = 'shop_data') =>
  (...env: string[]) =>
    web({ 'Container.Image': image, 'Container.Env': env, 'Container.Mounts': [{ Type: 'volume', Source, Target }] });
const postgres = database('postgres:17', '/var/lib/postgresql/data');

/** An app's account changes its own password, because root's password may be random. */
const AS_APP = '-u app -p\nand there: SET PASSWORD =';

async function warning(current: ServiceSpec, spec: ServiceSpec): Promise<string> {
  return (await planWeb(spec, { current, options: { skip: ['shop_data'], canAsk: true } })).warnings
    .filter((one) => one.includes('first start'))
    .join('\n');
}

describe('a variable that a database reads only at its first start', () => {
  it('gets the command that changes it, without any password', async () => {
    for (const [specOf, name, user, command] of [
      [postgres, 'POSTGRES_PASSWORD', 'POSTGRES_USER=app', 'exec shop_web psql -U app -d postgres -c "\\password"'],
      [database('postgres:17', '/pg'), 'POSTGRES_PASSWORD', 'POSTGRES_USER=a;b', 'psql -U USER '],
      [database('own:1', '/var/lib/mysql'), 'MYSQL_PASSWORD', 'MYSQL_USER=app', `mysql ${AS_APP} 'NEW_PASSWORD';`],
      [database('own:1', '/var/lib/mysql'), 'MARIADB_PASSWORD', 'MARIADB_USER=app', `mariadb ${AS_APP} PASSWORD(`],
      [database('mariadb:11', '/var/lib/mysql'), 'MYSQL_PASSWORD', 'MYSQL_USER=app', `mariadb ${AS_APP} PASSWORD(`],
      [database('mariadb:11', '/var/lib/mysql'), 'MARIADB_ROOT_PASSWORD', 'A=1', 'mariadb -u root -p'],
      [database('mongo:8', '/data/db'), 'MONGO_INITDB_ROOT_PASSWORD', 'MONGO_INITDB_ROOT_USERNAME=a', 'mongosh -u a'],
      [database('rabbitmq:4', '/var/lib/rabbitmq'), 'RABBITMQ_DEFAULT_PASS', 'A=1', 'change_password guest'],
    ] as const) {
      const said = await warning(specOf(user, `${name}=marked1`), specOf(user, `${name}=marked2`));
      assert.ok(said.includes(name) && said.includes(command) && !said.includes('marked'), said);
    }
  });

  it("needs MySQL's root for a new user or database, because the app's account may create neither", async () => {
    const mysql = database('mysql:8.4', '/var/lib/mysql');
    const current = mysql('MYSQL_USER=app', 'MYSQL_DATABASE=shop');
    assert.match(await warning(current, mysql('MYSQL_USER=web', 'MYSQL_DATABASE=shop')), /-u root -p\n.*RENAME USER/);
    assert.match(
      await warning(current, mysql('MYSQL_USER=app', 'MYSQL_DATABASE=new')),
      /-u root -p\n.*CREATE DATABASE/,
    );
  });

  it('counts in the file of a secret, too', async () => {
    const specOf = (SecretName: string) =>
      web(
        { 'Container.Secrets': [{ SecretName, File: { Name: 'pw' } }] },
        postgres('POSTGRES_PASSWORD_FILE=/run/secrets/pw'),
      );
    assert.match(await warning(specOf('pw_1'), specOf('pw_2')), /the old password stays valid/);
    assert.equal(await warning(specOf('pw_1'), specOf('pw_1')), '');
  });

  it("doesn't count for an app, for another volume, or under a new name", async () => {
    const [app, maria] = [database('app:1', '/uploads'), database('mariadb:11', '/var/lib/mysql')];
    const fresh = database('postgres:17', '/var/lib/postgresql/data', 'shop_new');
    assert.equal(await warning(app('POSTGRES_PASSWORD=a'), app('POSTGRES_PASSWORD=b')), '');
    assert.equal(await warning(postgres('POSTGRES_PASSWORD=a'), fresh('POSTGRES_PASSWORD=b')), '');
    assert.equal(await warning(maria('MYSQL_PASSWORD=a'), maria('MARIADB_PASSWORD=a')), '');
  });
});
