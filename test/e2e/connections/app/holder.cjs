// Takes a row lock, an advisory lock and 20 of the server's 30 connections, and keeps them.
const { setTimeout: sleep } = require('node:timers/promises');
const pg = require('pg');

async function connect() {
  const client = new pg.Client({ host: 'locks', connectionTimeoutMillis: 10_000 });
  return client.connect().then(
    () => client,
    () => sleep(3000).then(connect),
  );
}

async function hold() {
  const first = await connect();
  await first.query('create table if not exists account as select 1 as n');
  await first.query('begin; update account set n = n + 1');
  await (await connect()).query('select pg_advisory_lock(1)');
  for (let count = 2; count < 20; count++) await connect();
  console.log('ok', Date.now() / 1000, 'holder');
}

void hold();
