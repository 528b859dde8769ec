/**
 * For tests: compacts the store in a folder, a day late, and kills itself with SIGKILL at the given
 * step (0 for never). It prints the names of the steps.
 */
import { openStore } from '../a-store.ts';

const [folder, at] = process.argv.slice(2);
const steps: string[] = [];
const store = await openStore(folder!, {
  rangeLimits: { rows: 8, bytes: 2 ** 20 },
  now: () => Date.now() + 86_400_000,
  onStep: (step) => {
    if (steps.push(step) === Number(at)) process.kill(process.pid, 'SIGKILL');
  },
});
await store.compact();
await store.close();
console.log(JSON.stringify(steps));
