/**
 * `make demo` installs a group and narrates its first answer. With `--tour`, the other scenarios
 * follow. `--context NAME` uses the user's own cluster.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { interrupt } from '../scripts/host/interrupt.ts';
import { foldSteps } from '../scripts/host/progress.ts';
import { stopCommands, tryRun } from '../scripts/host/run.ts';
import { leaveDemoShell } from './folders.ts';
import { markCommands, stopRun } from './stop.ts';
import type { Target } from './user-cluster/target.ts';

const { context, registry, values, yes, autoscaling, tour } = parseArgs({
  options: {
    context: { type: 'string' },
    registry: { type: 'string' },
    values: { type: 'string' },
    yes: { type: 'boolean', default: false },
    autoscaling: { type: 'boolean', default: false },
    tour: { type: 'boolean', default: false },
  },
}).values;
const target: Target | undefined =
  context === undefined
    ? undefined
    : { context, registry, valuesFile: values, isConfirmed: yes, addsNodes: autoscaling };

const play = async (): Promise<void> => {
  // Loading the modules occupies this process for seconds, so another prepares the records. If it
  // fails, the demo tries again and reports why.
  const records = tryRun(process.execPath, [join(import.meta.dirname, 'data.ts')]);
  await foldSteps(tour ? 'the tour' : 'the demo', async () => {
    const { showDemo } = await import('./show.ts');
    await showDemo(target, tour, records);
  });
};

const reportFailure = (cause: unknown): void => {
  process.stderr.write(`${cause instanceof Error ? cause.message : String(cause)}\n`);
  process.exitCode = 1;
};

let isStopping = false;
const stop = (): void => {
  if (isStopping) return;
  isStopping = true;
  // The steps that are under way now fail, and the terminal may be gone.
  process.on('uncaughtException', () => undefined);
  interrupt();
  stopCommands();
  void stopRun(context)
    .catch(reportFailure)
    .finally(() => process.exit(130));
};

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, stop);
// If make is killed, no signal comes, but this process gets another parent.
const parent = process.ppid;
setInterval(() => process.ppid === parent || stop(), 500);
// The Aptos SDK logs through console.info.
console.info = () => undefined;
leaveDemoShell();
markCommands();
try {
  await play();
} catch (cause) {
  if (!isStopping) reportFailure(cause);
}
if (!isStopping) process.exit();
