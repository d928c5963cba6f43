const { createServer } = require('node:http');

/** Starts a server that shuts down as docs/apps/releases.md advises. */
module.exports = (answer) => {
  const server = createServer((request, response) => {
    if (request.url === '/up') response.end('up');
    else answer(request, response).catch((error) => response.writeHead(500).end(error.message));
  }).listen(3000);
  server.keepAliveTimeout = 75_000;
  process.once('SIGTERM', () => {
    server.prependListener('request', (_, response) => response.setHeader('Connection', 'close'));
    setTimeout(() => server.close(() => process.exit()), 3000);
  });
};
