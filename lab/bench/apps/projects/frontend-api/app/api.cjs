const { Pool } = require('pg');

const database = new Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error);

require('./serve.cjs')(async ({ method, url }, response) => {
  if (method === 'POST') await database.query('insert into notes values ($1)', [url]);
  response.end(`release-1 ${JSON.stringify((await database.query('select * from notes')).rows)}`);
});
