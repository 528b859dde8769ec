/**
 * `make demo` installs a group and narrates its first answer. With `--tour`, the other scenes
 * follow. `--context kind-NAME` uses a cluster of kind.
 */
import { parseArgs } from 'node:util';
import { runtimeFiles } from '../../images/system.ts';
import { interrupt, Interrupted } from '../../scripts/host/interrupt.ts';
import { stopCommands } from '../../scripts/host/run.ts';

const main = async (): Promise<void> => {
  const { context, tour } = parseArgs({
    options: { context: { type: 'string' }, tour: { type: 'boolean', default: false } },
  }).values;
  // This download runs while the other modules load. The images' build reports its error.
  runtimeFiles('amd64').catch(() => undefined);
  const { showDemo } = await import('./show.ts');
  await showDemo(context, tour);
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
