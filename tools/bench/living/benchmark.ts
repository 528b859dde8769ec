/** A Vault that changes all day: questions, revocations, memory and the volume, at any size. */
import { join } from 'node:path';
import { run } from '../../scripts/host/run.ts';
import { mebibytes, median, milliseconds, quantile, seconds, times } from '../figures.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import type { LargeQuestionFigures } from './large-question.ts';
import type { QuestionFigures } from './question.ts';
import type { SizeFigures } from './size.ts';
import type { VolumeFigures } from './volume.ts';

/** Runs a script of this folder in a process of its own, and parses the JSON that it prints. */
const child = async <T>(script: string, ...sizes: readonly number[]): Promise<T> =>
  JSON.parse(
    await run(process.execPath, [join(import.meta.dirname, script), ...sizes.map(String)], {
      env: { ...process.env, UV_THREADPOOL_SIZE: '16' },
      timeoutMs: 6 * 3_600_000,
    }),
  ) as T;
const count = (value: number): string => value.toLocaleString('en-US');

const questionTable = (figures: QuestionFigures): BenchTable => ({
  head: [`${count(figures.records)} records of ${count(figures.households)} households`, 'Vault', 'beside'],
  rows: [
    ['the first question', seconds(figures.firstMs), ''],
    ['bare DuckDB groups the same rows by subject and cell', '', seconds(figures.bareMs)],
    ['a question at rest', seconds(figures.atRestMs), `${times(figures.atRestMs, figures.bareMs)} bare`],
    ['a question under change', seconds(figures.changingMs), `${times(figures.changingMs, figures.atRestMs)} at rest`],
    ['CPU time of sidecar and executor, at rest', seconds(figures.enclaveMs), ''],
    ['the volume, and its segments', mebibytes(figures.volumeBytes), mebibytes(figures.segmentBytes)],
    ...Object.entries(figures.peaks).map(([name, bytes]) => [`most memory: ${name}`, mebibytes(bytes), '']),
  ],
});

const revocationTable = ({ records, acknowledgements, acknowledgedAtRest }: QuestionFigures): BenchTable => {
  const row = (during: string, waits: readonly number[]): string[] => [
    during,
    count(waits.length),
    ...[median(waits), quantile(waits, 0.99), Math.max(...waits)].map(milliseconds),
    times(quantile(waits, 0.99), median(acknowledgedAtRest)),
  ];
  return {
    head: [
      `a revocation is acknowledged, at ${count(records)} records, during`,
      'revocations',
      'median',
      '99 %',
      'slowest',
      '99 % over the median at rest',
    ],
    rows: [
      ...Object.entries(acknowledgements).map(([during, waits]) => row(during, waits)),
      row('all of these', Object.values(acknowledgements).flat()),
      row('nothing else: at rest', acknowledgedAtRest),
    ],
  };
};

const volumeTable = ({ records, added, tasks, before, running, ended }: VolumeFigures): BenchTable => {
  const row = (when: string, { volume, segments }: typeof before): string[] => [
    when,
    mebibytes(volume),
    mebibytes(segments),
    times(volume, before.volume),
  ];
  return {
    head: [
      `a day of ${count(tasks)} tasks: ${count(records)} records, and ${count(added)} more`,
      'volume',
      'of it, segments',
      'times',
    ],
    rows: [row('before', before), row('while all can be challenged', running), row('when all have ended', ended)],
  };
};

/** A larger Vault would only hide the bytes that tasks add. */
const MAX_VOLUME_RECORDS = 10_000_000;

export const living = async (sizes: readonly number[], tasks: number): Promise<BenchReport> => {
  const tables: BenchTable[] = [];
  for (const size of sizes) {
    const figures = await child<QuestionFigures>('question.ts', size);
    tables.push(questionTable(figures), revocationTable(figures));
  }
  tables.push(volumeTable(await child<VolumeFigures>('volume.ts', Math.min(sizes[0]!, MAX_VOLUME_RECORDS), tasks)));
  return {
    name: 'living',
    work: [
      "A real store with a journal's copy and 1 GiB for DuckDB, behind its gRPC service. Sidecar and executor are processes that have loaded their code. The masters apply the real rules in the Vault's process, without waiting for a chain, and replies are not padded in time. Records come in files of up to ten million.",
      "The question is the demo's histogram, from the Vault's first sight of the task to the decided release; the median of three. Its answer is checked against the Vault's tables. Under change, 600 people revoke a minute, and each question follows an import of 0.1 % more records, at most 100,000, which it must cut into segments itself. Revocations call the store directly, without HTTPS.",
      'In the day of tasks, each follows a revocation and 100 new records, and every fiftieth an erasure. These tasks run no enclave.',
    ],
    tables,
  };
};

const perMillion = (ms: number, records: number): string => milliseconds((ms * 1e6) / records);
export const size = async (sizes: readonly number[]): Promise<BenchReport> => {
  const steps = await child<readonly SizeFigures[]>('size.ts', ...sizes);
  const row = (what: string, cell: (figures: SizeFigures) => string): string[] => [what, ...steps.map(cell)];
  const cpuRow = (what: string, ms: (figures: SizeFigures) => number): string[] =>
    row(what, (figures) => `${seconds(ms(figures))} (${perMillion(ms(figures), figures.records)})`);
  return {
    name: 'size',
    work: [
      "The Vault, the enclaves and the question of the benchmark `living`. One Vault grows to each size in turn, and is asked there. Its answer is checked against the Vault's tables. A household has ten records until there are ten million households, so the imports up to 100 million records also create accounts.",
      'Times are CPU times, with the time for each million records in brackets.',
    ],
    tables: [
      {
        head: row('records', (figures) => count(figures.records)),
        rows: [
          row('households', (figures) => count(figures.households)),
          cpuRow('all imports of records', (figures) => figures.recordsMs),
          cpuRow('all imports of consents', (figures) => figures.consentsMs),
          cpuRow('cutting segments', (figures) => figures.cutMs),
          cpuRow('a question: Vault, sidecar and executor', (figures) => figures.questionMs),
          cpuRow('bare DuckDB groups the same rows', (figures) => figures.bareMs),
          row('the volume', (figures) => mebibytes(figures.volumeBytes)),
          ...(['vault', 'sidecar', 'executor'] as const).map((name) =>
            row(`most memory: ${name}`, (figures) => mebibytes(figures.peaks[name])),
          ),
        ],
      },
    ],
  };
};

const beside = (ms: number, bareMs: number): string[] => [seconds(ms), seconds(bareMs), times(ms, bareMs)];
export const largeQuestion = async (records: number): Promise<BenchReport> => {
  process.stderr.write(`filling a Vault with ${count(records)} records, and asking it\n`);
  const { asked, bare } = await child<LargeQuestionFigures>('large-question.ts', records);
  return {
    name: 'question',
    work: [
      "The Vault, the enclaves and the question of the benchmark `living`, at rest. Records and consents are written by SQL, ten records to a household, and an earlier reservation has listed who consents. The answer is checked against the Vault's tables. Bare DuckDB groups the same rows by subject and cell; the better of two runs.",
      "CPU time is the work before the answer's time is padded. The submitter waits for the elapsed time.",
    ],
    tables: [
      {
        head: [`${count(records)} records`, 'question', 'bare DuckDB', 'ratio'],
        rows: [
          ['CPU time', ...beside(asked.vaultMs + asked.enclaveMs, bare.processorMs)],
          ['of it, the executor', seconds(asked.executorMs), '', ''],
          ['of it, the sidecar', seconds(asked.enclaveMs - asked.executorMs), '', ''],
          ['of it, the Vault and the masters', seconds(asked.vaultMs), '', ''],
          ['elapsed, with the padding', ...beside(asked.wallMs, bare.wallMs)],
        ],
      },
    ],
  };
};
