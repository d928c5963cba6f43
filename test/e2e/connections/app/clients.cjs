// Each client has its library's defaults, and connects again after any error. It prints a line when it works.
const { setTimeout: sleep } = require('node:timers/promises');
const { Queue, Worker } = require('bullmq');
const Redis = require('ioredis');
const pg = require('pg');

const WAYS = { stable: '', task: 'tasks.' };
const ignore = () => {};
const report = (name) => console.log('ok', Date.now() / 1000, name);

async function repeat(work) {
  for (;;) await work().catch(() => sleep(1000));
}

function listen(options, onNotification) {
  return new Promise((_, fail) => {
    const client = new pg.Client(options).on('error', fail).on('notification', onNotification);
    client
      .connect()
      .then(() => client.query('listen c'))
      .catch(fail);
  });
}

for (const [way, prefix] of Object.entries(WAYS)) {
  const ok = (name) => () => report(`${name}/${way}`);
  const [db, redis] = [{ host: `${prefix}db` }, { host: `${prefix}redis` }];
  const light = new pg.Pool(db).on('error', ignore);
  setInterval(() => light.waitingCount < 20 && light.query('select 1').then(ok('pg-pool'), ignore), 1000);
  for (const [name, keepAlive] of Object.entries({ pg: false, 'pg+keepAlive': true })) {
    const busy = new pg.Pool({ ...db, keepAlive, max: 2 }).on('error', ignore);
    for (const _ of [1, 2, 3]) void repeat(() => busy.query('select pg_sleep(3)').then(ok(`${name}-busy-pool`)));
    void repeat(() => listen({ ...db, keepAlive }, ok(`${name}-listen`)));
  }
  const subscriber = new Redis(redis).on('error', ignore).on('message', ok('ioredis-subscriber'));
  subscriber.once('ready', () => subscriber.subscribe('c'));
  const cache = new Redis(redis).on('error', ignore);
  setInterval(() => cache.get('x').then(ok('ioredis-get'), ignore), 2000);
  new Worker(way, async () => ok('bullmq')(), { connection: redis }).on('error', ignore);
}

// The sender uses new connections, so it works as soon as the server does.
setInterval(async () => {
  const connection = new Redis({ host: 'redis', connectTimeout: 2000, retryStrategy: null }).on('error', ignore);
  for (const way of Object.keys(WAYS)) {
    new Queue(way, { connection }).on('error', ignore).add('job', {}, { removeOnComplete: true }).catch(ignore);
  }
  await sleep(3000);
  connection.disconnect();
}, 4000);
process.on('unhandledRejection', ignore);
