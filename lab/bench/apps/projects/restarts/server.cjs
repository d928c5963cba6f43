const { createServer } = require('node:http');
const { Client } = require('pg');

const database = new Client();
const server = createServer(async ({ method, url }, response) => {
  if (method === 'POST') await database.query('insert into notes values ($1)', [url]);
  response.end(`release-1 ${JSON.stringify((await database.query('select * from notes')).rows)}`);
});
database.connect().then(() => server.listen(3000));
