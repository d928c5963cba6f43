require('./serve.cjs')(async ({ method, url, headers }, response) => {
  if (headers.host !== 'frontend-api.example.com') return response.writeHead(400).end();
  const answer = await fetch(`http://api:3000${url}`, { method });
  const text = await answer.text();
  return response.writeHead(answer.status).end(text);
});
