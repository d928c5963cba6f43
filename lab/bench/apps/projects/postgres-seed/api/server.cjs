const { createServer } = require('node:http');
const { Pool } = require('pg');

const database = new Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error);

createServer(async ({ method, url }, response) => {
  try {
    if (method === 'POST') await database.query('insert into notes values ($1)', [url]);
    response.end(JSON.stringify((await database.query('select * from notes')).rows));
  } catch (error) {
    response.writeHead(500).end(error.message);
  }
}).listen(3000);
