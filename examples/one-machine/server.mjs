// Stands for your application. Caddy puts the client's address into X-Forwarded-For, and drops what a client claims.
import { createServer } from 'node:http';

const server = createServer((request, response) => {
  response.setHeader('Content-Type', 'text/plain');
  request.resume().on('end', () => response.end(`Hello, ${request.headers['x-forwarded-for']}\n`));
});
server.listen(8080);
process.on('SIGTERM', () => server.close());
