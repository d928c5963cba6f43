const { createServer } = require('node:http');
const { Pool } = require('pg');

const database = new Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error);

/** POST adds a job. The answer lists only the jobs that the worker has done. */
async function answer({ method, url }) {
  if (method === 'POST') {
    await database.query('insert into jobs values ($1)', [url]);
    await database.query('notify jobs');
  }
  const { rows } = await database.query('select distinct name from jobs where done');
  return `release-1 ${JSON.stringify(rows)}`;
}

createServer((request, response) => {
  answer(request).then(
    (text) => response.end(text),
    (error) => response.writeHead(500).end(error.message),
  );
}).listen(3000);
