/** The console of a trial. It loads DuckDB. */
export { runTrialConsole } from '../src/trial-console.ts';
