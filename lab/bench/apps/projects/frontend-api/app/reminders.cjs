require('./serve.cjs')(async (_, response) => response.writeHead(404).end());

setInterval(() => process.stdout.write('sent the reminders\n'), 60_000);
