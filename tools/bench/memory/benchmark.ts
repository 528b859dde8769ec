/** Measures how much memory and disk a master uses for finished tasks (docs/design/agreement.md, "Finished tasks"). */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { step } from '../../scripts/host/progress.ts';
import { digits, mebibytes, seconds } from '../figures.ts';
import type { BenchReport } from '../report.ts';
import type { MemorySample } from './master.ts';

const readingsOf = async (folder: string, counts: readonly number[]): Promise<readonly MemorySample[]> => {
  const program = join(import.meta.dirname, 'master.ts');
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--expose-gc',
    '--max-heap-size=512',
    program,
    folder,
    ...counts.map(String),
  ]);
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as MemorySample);
};
const row = (name: string, { used, resident, disk }: Pick<MemorySample, 'used' | 'resident' | 'disk'>): string[] => [
  name,
  ...[used, resident, disk].map(mebibytes),
];

export const memory = async (warming: number, more: number): Promise<BenchReport> => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-bench-'));
  try {
    const [empty, warm, full] = await step(`${digits(warming + more)} finished tasks`, () =>
      readingsOf(folder, [warming, warming + more]),
    );
    const [restarted] = await step('a start on that disk', () => readingsOf(folder, []));
    if (!empty || !warm || !full || !restarted) throw new Error('the master ended before its last reading');
    const added = { used: full.used - warm.used, resident: full.resident - warm.resident, disk: full.disk - warm.disk };
    return {
      name: 'memory',
      work: [
        `One process runs the parts of a master that keep something for each task: the state and its SQLite file, the index, blobs, streams, the cache of Task objects, and the projection of status and result. The tasks are copies of one settled query over three Vaults. Nothing is forgotten, no Task object is deleted and no nonce expires. The API server is a stand-in, and there is no agreement. The heap may take 512 MiB, half of the chart's limit. Memory is read after a garbage collection. A start on the full disk, with the list of all Tasks, takes ${seconds(restarted.processorMs)} of CPU time.`,
      ],
      tables: [
        {
          head: ['finished tasks', 'heap and buffers', 'resident', 'beside: on the disk'],
          rows: [
            ...[empty, warm, full].map((reading) => row(digits(reading.tasks), reading)),
            row(`added by the last ${digits(more)}`, added),
            row('after a start', restarted),
          ],
        },
      ],
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};
