/**
 * `make demo` installs a group and narrates its first answer. With `--tour`, the other scenarios
 * follow. `--context kind-NAME` uses a cluster of kind.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { interrupt, Interrupted } from '../scripts/host/interrupt.ts';
import { foldSteps } from '../scripts/host/progress.ts';
import { stopCommands, tryRun } from '../scripts/host/run.ts';

const main = async (): Promise<void> => {
  const { context, tour } = parseArgs({
    options: { context: { type: 'string' }, tour: { type: 'boolean', default: false } },
  }).values;
  // Loading the modules occupies this process for seconds, so another prepares the records. If it
  // fails, the demo tries again and reports why.
  const records = tryRun(process.execPath, [join(import.meta.dirname, 'data.ts')]);
  await foldSteps(tour ? 'the tour' : 'the demo', async () => {
    const { showDemo } = await import('./show.ts');
    await showDemo(context, tour, records);
  });
};

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => {
    interrupt();
    stopCommands();
    process.stderr.write('\nstopping; make clean-cluster removes what was started\n');
    setTimeout(() => process.exit(130), 5_000).unref();
  });
// The Aptos SDK logs through console.info.
console.info = () => undefined;
try {
  await main();
} catch (cause) {
  process.exitCode = cause instanceof Interrupted ? 130 : 1;
  process.stderr.write(`${cause instanceof Error ? cause.message : String(cause)}\n`);
}
process.exit();
