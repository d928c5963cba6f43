// Uses three connections for longer than a dead connection would last, and never reconnects.
const { setTimeout: sleep } = require('node:timers/promises');
const pg = require('pg');

const SECONDS = 160;
const USES = {
  quiet: (client) => sleep(SECONDS * 1000).then(() => client.query('select 1')),
  'long-query': (client) => client.query(`select pg_sleep(${SECONDS})`),
  async sender(client) {
    for (const end = Date.now() + SECONDS * 1000; Date.now() < end; await sleep(200)) await client.query('select 1');
  },
};

async function survive([name, use]) {
  const client = new pg.Client({ host: 'db', application_name: 'patient' });
  await client.connect();
  await use(client);
  await client.end();
  return name;
}

void Promise.all(Object.entries(USES).map(survive)).then((names) => console.log(...names));
