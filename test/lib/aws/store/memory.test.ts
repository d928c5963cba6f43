import { createMemoryStore } from '../../../support/memory-store.ts';
import { MemoryTable } from '../../../support/memory-table/table.ts';
import { sampled } from '../../../support/sample.ts';
import { checker, type MakeStore, storeContract } from './contract.ts';
import { decisionContract } from './decisions.ts';
import { leaseContract } from './lease-contract.ts';
import { storeRaces } from './races.ts';
import { tableContract } from './table-contract.ts';
import { thousandMachines } from './thousand.ts';

const makeStore: MakeStore = async (clock) => createMemoryStore({ clock });

const check = checker('memory', makeStore);
storeContract(check);
decisionContract(check);
leaseContract(check);
thousandMachines('memory', makeStore);
storeRaces('memory', makeStore, sampled(400));

const table = new MemoryTable();
tableContract('memory', 'memory', () => table.client);
