/**
 * Measures what a master holds after many tasks, most of which it has forgotten
 * (docs/design/agreement.md, "Retention").
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { step } from '../../scripts/host/progress.ts';
import { digits, mebibytes, seconds } from '../figures.ts';
import type { BenchReport } from '../report.ts';
import type { YearsSample } from './years-master.ts';

const samplesOf = async (args: readonly (string | number)[]): Promise<readonly YearsSample[]> => {
  const child = fork(join(import.meta.dirname, 'years-master.ts'), args.map(String), {
    execArgv: ['--expose-gc', '--max-heap-size=512'],
  });
  const samples: YearsSample[] = [];
  child.on('message', (sample: YearsSample) => samples.push(sample));
  const [code] = (await once(child, 'close')) as [number | null];
  if (code !== 0) throw new Error(`the master ended with ${code}`);
  return samples;
};
const row = (name: string, { used, resident, file }: Pick<YearsSample, 'used' | 'resident' | 'file'>): string[] => [
  name,
  ...[used, resident, file].map(mebibytes),
];

export const years = async (tasks: number): Promise<BenchReport> => {
  const early = Math.min(10_000, Math.floor(tasks / 2));
  const retained = Math.ceil(early / 2);
  const folder = mkdtempSync(join(tmpdir(), 'scs-bench-'));
  try {
    const [few, many] = await step(`${digits(tasks)} tasks`, () => samplesOf([folder, retained, early, tasks]));
    const [restarted] = await step('a start on that disk', () => samplesOf([folder, retained]));
    if (!few || !many || !restarted) throw new Error('the master ended before its last reading');
    const added = { used: many.used - few.used, resident: many.resident - few.resident, file: many.file - few.file };
    return {
      name: 'years',
      work: [
        `One process runs a master's state, SQLite file, index of tasks and archive, and its code for forgetting: the rule, the archive batches, and the check of each forgotten task. The retention time covers about ${digits(retained)} tasks. The archive is a folder, whose size is left out. The heap may take 512 MiB, and memory is read after a garbage collection.`,
        `The first task, over three Vaults, goes through the real rules. All others are copies of its record and envelope, written straight into the state in batches of 100, without commands, nonces, results or Task objects. There is no agreement, and the API server is a stand-in.`,
        `A new process reads the state in ${seconds(restarted.startMs)}, not counting the load of the program. It then writes the first task's status and result from the archive alone, and all ${restarted.checks} checks of \`verify\` that need no chain and no key pass.`,
      ],
      tables: [
        {
          head: ['tasks', 'heap and buffers', 'resident', 'beside: the SQLite file'],
          rows: [
            ...[few, many].map((sample) =>
              row(`${digits(sample.tasks)}, ${digits(sample.forgotten)} of them forgotten`, sample),
            ),
            row(`added by the last ${digits(many.tasks - few.tasks)}`, added),
            row('after a start', restarted),
          ],
        },
      ],
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};
