import { ensureDynamoDbLocal } from './dynamodb-local.mjs';
import { ensureHostPackages } from './host-packages.mjs';
import { ensureMachinePython } from './machine-python.mjs';
import { ensureNodePackages } from './node-packages.mjs';
import { SetupError } from './setup-error.mjs';

const PURPOSES = {
  checks: ['checks'],
  lab: ['lab', 'machines'],
  tests: ['lab', 'machines', 'tests', 'checks'],
};

/**
 * Installs what is missing. Ends the program with 1 if that fails.
 * @param what `packages`: only the npm packages; `checks`: also the programs that check Python; `lab`: the npm
 *   packages and what the lab needs; `tests`: everything; `host`: the system's packages
 */
export function install(what) {
  try {
    if (what === 'host') return ensureHostPackages(PURPOSES.tests);
    ensureNodePackages();
    if (what === 'packages') return;
    if (what !== 'checks') ensureDynamoDbLocal();
    ensureHostPackages(PURPOSES[what]);
    if (what === 'tests') ensureMachinePython();
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    console.error(`setup: ${error.message}`);
    process.exitCode = 1;
  }
}
