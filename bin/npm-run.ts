// The entry point of `npm run everswarm`, which returns to the user's directory before it runs the command. npm starts
// each script in the root of the clone, and passes the user's directory in INIT_CWD.
const { INIT_CWD } = process.env;
if (INIT_CWD !== undefined) {
  process.chdir(INIT_CWD);
  // Compose files often use `${PWD}`, so the variable must name the user's directory too.
  process.env.PWD = INIT_CWD;
}
await import('./everswarm.ts');
