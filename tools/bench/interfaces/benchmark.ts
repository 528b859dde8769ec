/** Times what users call, from an import to an answer through each interface, beside bare DuckDB. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { step } from '../../scripts/host/progress.ts';
import { mebibytes, median, milliseconds, times } from '../figures.ts';
import { processorMs } from '../machine.ts';
import { measureNode, type Cost } from '../node-process.ts';
import { usageOfTree } from '../processes.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import { BareDuckDb } from '../vault/data.ts';
import { NAMESPACE, startGroup, type BenchGroup } from './group.ts';
import { browserConsole, python, serve, type Session, type StartSession } from './sessions.ts';
import {
  BARE_STUDY,
  DEPARTMENTS,
  fileOf,
  inNewDuckDb,
  MAPPING,
  question,
  RECORDS_PER_PERSON,
  STUDY,
  writePurchases,
} from './shop.ts';

interface Sample extends Cost {
  readonly tasks: number;
  readonly groupCpuMs: number;
}
type Ask = (sql: string) => Promise<Cost>;

interface Row {
  readonly title: string;
  readonly samples: readonly Sample[];
  /** Absent where a figure includes a start that DuckDB's would lack. */
  readonly bareMs?: number;
}

const inTurn = async <T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> => {
  const results: R[] = [];
  for (const item of items) results.push(await work(item));
  return results;
};

const cellsOf = ({ title, samples, bareMs }: Row): string[] => {
  const usual = (figure: keyof Sample): number => median(samples.map((sample) => sample[figure]));
  return [
    title,
    String(usual('tasks')),
    milliseconds(usual('waitMs')),
    ...(bareMs === undefined ? ['', ''] : [milliseconds(bareMs), times(usual('waitMs'), bareMs)]),
    milliseconds(usual('cpuMs')),
    milliseconds(usual('groupCpuMs')),
    mebibytes(usual('peakBytes')),
  ];
};

/** The measurements on one group. The import must come first. */
class Measurements {
  readonly #group: BenchGroup;
  readonly #runs: number;
  readonly #files: readonly string[];
  /** Bare DuckDB's database. */
  readonly #database: string;
  #asked = 0;

  constructor(group: BenchGroup, runs: number) {
    this.#group = group;
    this.#runs = runs;
    this.#files = enterprises.map((shop) => fileOf(group.folder, shop));
    this.#database = join(group.folder, 'bare.db');
  }

  async importFiles(): Promise<Row[]> {
    const terms = ['--mapping', MAPPING, '--grant', 'analytics', '--basis', 'A benchmark'];
    const samples = await inTurn(enterprises, (shop) => {
      const args = ['vault', 'import', 'shoppers', '-n', shop, '-f', fileOf(this.#group.folder, shop), ...terms];
      return this.#sample(() => this.#plugin(args, { SCS_DATA: join(this.#group.folder, shop, 'data') }));
    });
    const copies = await inTurn(this.#files, (file) =>
      inNewDuckDb(`${file}.db`, `CREATE TABLE purchase AS FROM '${file}'; CHECKPOINT`),
    );
    await inNewDuckDb(this.#database, `${this.#loadSql()}; CHECKPOINT`);
    return [{ title: 'vault import, of a third', samples, bareMs: median(copies.map(({ waitMs }) => waitMs)) }];
  }

  async command(): Promise<Row[]> {
    const ask: Ask = async (sql) => {
      const { printed, ...cost } = await this.#plugin(['sql', sql, '-n', NAMESPACE]);
      for (const department of DEPARTMENTS) assert.ok(printed.includes(department), printed);
      return cost;
    };
    return this.#questionRows('sql', ask, await this.#bareMs(this.#database, question(0)));
  }

  async session(name: string, start: StartSession): Promise<Row[]> {
    await using ending = new AsyncDisposableStack();
    return await this.#questionRows(name, this.#asker(ending, start), await this.#openDuckDbMs());
  }

  async study(): Promise<Row[]> {
    const file = join(this.#group.folder, 'study.yaml');
    writeFileSync(file, STUDY);
    const args = ['study', '-f', file, '-n', NAMESPACE, '--out', join(this.#group.folder, 'report')];
    const samples = [await this.#sample(() => this.#plugin(args))];
    return [{ title: 'study', samples, bareMs: await this.#bareMs(this.#database, BARE_STUDY) }];
  }

  async trials(): Promise<Row[]> {
    const data = this.#files.map((file) => `--data=${file}`);
    const bareMs = await this.#bareMs(':memory:', `${this.#loadSql()}; ${question(0)}`);
    const tries = await this.#repeated((sql) => this.#sample(() => this.#plugin(['try', ...data, sql])));
    await using ending = new AsyncDisposableStack();
    const ask = this.#asker(ending, python('trial', ...this.#files));
    const first = await this.#sample(() => ask(question(0)));
    const later = await this.#repeated((sql) => this.#sample(() => ask(sql)));
    return [
      { title: 'try', samples: tries, bareMs },
      { title: "Python's trial, the first question", samples: [first], bareMs },
      { title: "Python's trial, another", samples: later, bareMs: await this.#openDuckDbMs() },
    ];
  }

  /** Each run is given a new question. */
  #repeated<T>(work: (sql: string) => Promise<T>): Promise<T[]> {
    const questions = Array.from({ length: this.#runs }, () => question(this.#asked++));
    return inTurn(questions, work);
  }

  #loadSql(): string {
    return `CREATE TABLE purchase AS FROM read_csv(['${this.#files.join("', '")}'])`;
  }

  #plugin(args: readonly string[], env: NodeJS.ProcessEnv = {}): ReturnType<typeof measureNode> {
    return measureNode([this.#group.plugin, ...args], { ...this.#group.env, ...env });
  }

  async #sample(work: () => Promise<Cost>): Promise<Sample> {
    const tasksBefore = await this.#group.countTasks();
    const cpuBeforeMs = processorMs();
    const cost = await work();
    const groupCpuMs = processorMs() - cpuBeforeMs;
    return { ...cost, groupCpuMs, tasks: (await this.#group.countTasks()) - tasksBefore };
  }

  /** New questions run once, because the budget pays for only ten. */
  async #questionRows(name: string, ask: Ask, bareMs: number): Promise<Row[]> {
    const first = await this.#sample(() => ask(question(this.#asked++)));
    const sql = question(this.#asked++);
    const second = await this.#sample(() => ask(sql));
    const stored = await this.#repeated(() => this.#sample(() => ask(sql)));
    assert.ok(
      stored.every(({ tasks }) => tasks === 0),
      `${name} paid again for a stored answer.`,
    );
    return [
      { title: `${name}, the first question`, samples: [first] },
      { title: `${name}, another`, samples: [second], bareMs },
      { title: `${name}, the same again`, samples: stored, bareMs },
    ];
  }

  /** The first question starts the session, so its cost includes that. */
  #asker(ending: AsyncDisposableStack, start: StartSession): Ask {
    let session: Session | undefined;
    return async (sql) => {
      const cpuBeforeMs = session ? usageOfTree(session.pid).processor : 0;
      const begun = performance.now();
      session ??= await start(ending, this.#group);
      const rows = await session.ask(sql);
      const waitMs = performance.now() - begun;
      assert.ok(rows >= DEPARTMENTS.length, `The answer has ${rows} rows.`);
      const { processor, peak } = usageOfTree(session.pid);
      return { waitMs, cpuMs: processor - cpuBeforeMs, peakBytes: peak };
    };
  }

  async #bareMs(database: string, sql: string): Promise<number> {
    return median(await this.#repeated(async () => (await inNewDuckDb(database, sql)).waitMs));
  }

  async #openDuckDbMs(): Promise<number> {
    const bare = await BareDuckDb.open(this.#database, 2);
    const waitsMs = await this.#repeated(async (sql) => {
      const begun = performance.now();
      await bare.run(sql);
      return performance.now() - begun;
    });
    bare.close();
    return median(waitsMs);
  }
}

const measureSize = async (records: number, runs: number): Promise<BenchTable> => {
  await using ending = new AsyncDisposableStack();
  const people = records / enterprises.length / RECORDS_PER_PERSON;
  const group = await step(`a group for ${records} records`, () => startGroup(ending, people));
  await writePurchases(group.folder, records);
  const measure = new Measurements(group, runs);
  const rows = [
    ...(await step('vault import', () => measure.importFiles())),
    ...(await step('sql', () => measure.command())),
    ...(await step('Python', () => measure.session('Python', python('group', NAMESPACE)))),
    ...(await step('serve', () => measure.session('serve', serve))),
    ...(await step('console', () => measure.session('console', browserConsole))),
    ...(await step('study', () => measure.study())),
    ...(await step('trials', () => measure.trials())),
  ];
  const size = `${records.toLocaleString('en-US')} records`;
  return {
    head: [size, 'Tasks', 'wait', 'DuckDB', 'wait / DuckDB', 'own CPU time', "the group's", 'own memory'],
    rows: rows.map(cellsOf),
  };
};

export const interfaces = async (sizes: readonly number[], runs: number): Promise<BenchReport> => ({
  name: 'interfaces',
  work: [
    `Three Vaults each import a CSV file with a third of the records, which have six columns. A person has ${RECORDS_PER_PERSON} records on average. Each interface then asks \`${question(0)}\` without options, with another amount for each new question. The study has a flow chart, a baseline table and a linear model. A first question includes the program's start. That of \`sql\` also cuts the Vaults' snapshots, and that of Python's trial has pandas read the files. First questions, the study and a group's new questions run once. Any other figure is the median of ${runs}, or of the three imports.`,
    "The bundled plugin runs against a real API server. Three masters and the Vaults run with their enclaves in the benchmark's process, under the tests' policy, with a simulated chain. So the Vaults take turns, and no pod starts. A script takes the place of `kubectl exec`. node-postgres is the client of `serve`. The console gets its page's calls for a quote and an answer, without a browser. Python's trial is given DataFrames.",
    "DuckDB does the same work without privacy, on two threads. It starts as a process of Node beside a command, and has its database open beside a session. Beside `try` and a trial's first question, it also reads the files. Own CPU time and peak memory are those of the user's processes. The group's CPU time leaves out the API server.",
  ],
  tables: await inTurn(sizes, (records) => measureSize(records, runs)),
});
