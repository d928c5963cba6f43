import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const NOTES = '/data/notes.txt';

appendFileSync(NOTES, '');
createServer(async (request, response) => {
  if (request.method === 'POST') appendFileSync(NOTES, `${await text(request)}\n`, { flush: true });
  response.end(readFileSync(NOTES));
}).listen(3000);
process.once('SIGTERM', () => process.exit());
