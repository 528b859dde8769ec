/** `make bench`: runs the benchmarks, prints their figures and writes them into the manual. */
import { parseArgs } from 'node:util';
import { interrupt } from '../scripts/host/interrupt.ts';
import { step } from '../scripts/host/progress.ts';
import { stopCommands } from '../scripts/host/run.ts';
import { resized, SIZE_OPTIONS, usageOf, type Benchmark } from './benchmark.ts';
import { BENCHMARKS } from './benchmarks.ts';
import { manual, printOnly, record, recordUntimed } from './record.ts';
import { plain } from './report.ts';

const USAGE = `node tools/bench/main.ts [options] [benchmark ...]

${BENCHMARKS.map(usageOf).join('\n')}

Without names: all, in this order. Each has the options below it, which show its full size.
The figures go into tools/bench/results.md and the manual, unless the machine is busy or --questions is given.
  --quick      tiny sizes, to see that it works; writes nothing
  --attach     uses the demo that runs already, instead of a new one
  --no-write   prints only; this also works on a busy machine
`;
const FLAG = { type: 'boolean', default: false } as const;
const options = { ...SIZE_OPTIONS, quick: FLAG, attach: FLAG, 'no-write': FLAG, help: FLAG };

const named = (wanted: string): Benchmark => {
  const found = BENCHMARKS.find(({ name }) => name === wanted);
  if (found) return found;
  throw new Error(`there is no benchmark ${wanted}; there are ${BENCHMARKS.map(({ name }) => name).join(', ')}`);
};

const main = async (): Promise<void> => {
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const { help, quick, attach, 'no-write': printsOnly, ...sizes } = values;
  if (help) return void process.stdout.write(USAGE);
  const chosen = positionals.length > 0 ? positionals.map(named) : BENCHMARKS;
  const unused = Object.keys(sizes).find((option) => !chosen.some(({ full }) => option in full));
  if (unused !== undefined) throw new Error(`--${unused} is no option of ${positionals.join(' or ')}. See --help.`);
  for (const one of chosen) {
    const size = resized(quick ? one.quick : one.full, sizes);
    const run = () => step(`the benchmark ${one.name}`, () => one.run(size, attach));
    if (quick)
      manual.print(`${plain(await run())}\n\nThe figures of a quick run mean nothing: ${JSON.stringify(size)}`);
    else if (printsOnly || sizes.questions !== undefined) await printOnly(run);
    else await (one.needs === 'nothing' ? recordUntimed : record)(run);
  }
};

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => {
    interrupt();
    stopCommands();
    process.stderr.write('\nstopping\n');
    setTimeout(() => process.exit(130), 5_000).unref();
  });
try {
  await main();
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
// Keep-alive connections would otherwise delay the exit.
process.exit();
