/** Removes the keys and groups of the demo, e2e tests and benchmarks. The data cache is kept. */
import { removeGroups } from './folders.ts';

removeGroups();
