/** `make bench`: runs the benchmarks, prints their figures and writes them into the manual. */
import { parseArgs } from 'node:util';
import { interrupt } from '../scripts/host/interrupt.ts';
import { stopCommands } from '../scripts/host/run.ts';
import { calls } from './calls.ts';
import { chain } from './chain.ts';
import { agreement } from './agreement.ts';
import { compute } from './compute/benchmark.ts';
import { dividends } from './dividends.ts';
import { payouts } from './payouts.ts';
import { adjusted } from './fits/adjusted.ts';
import { fits } from './fits/benchmark.ts';
import { flchain } from './fits/flchain.ts';
import { history } from './history.ts';
import { joins } from './joins/benchmark.ts';
import { lookalike } from './joins/lookalike.ts';
import { latency } from './latency.ts';
import { largeQuestion, living, size } from './living/benchmark.ts';
import { links } from './links/benchmark.ts';
import { memory } from './memory/benchmark.ts';
import { years } from './memory/years.ts';
import { people } from './people/benchmark.ts';
import { pluginStart } from './plugin-start.ts';
import { pods } from './pods.ts';
import { privacy } from './privacy.ts';
import { receipts } from './receipts/benchmark.ts';
import { printOnly, record, recordUntimed } from './record.ts';
import type { BenchReport } from './report.ts';
import { serve } from './serve.ts';
import { sources } from './sources.ts';
import { sqlAccuracy } from './sql/accuracy.ts';
import { sqlBreakdowns } from './sql/breakdowns.ts';
import { sqlCoverage } from './sql/coverage/benchmark.ts';
import { sqlKeys } from './sql/keys.ts';
import { sqlReport } from './sql/report.ts';
import { sqlSpeed } from './sql/speed.ts';
import { sqlStudies } from './sql/studies/benchmark.ts';
import { tpch } from './sql/tpch.ts';
import { tpchTrial } from './sql/tpch-trial.ts';
import { sqlWait } from './sql/wait.ts';
import { sqlYear } from './sql/year/benchmark.ts';
import { sums } from './sums/benchmark.ts';
import { noise } from './sums/noise.ts';
import { timing } from './timing/benchmark.ts';
import { decoding } from './timing/decoding.ts';
import { training } from './training/benchmark.ts';
import { trial } from './trial.ts';
import { delivery, vault } from './vault/benchmark.ts';
import { wideGroup } from './wide/group.ts';
import { keyJoin } from './sql/key-join.ts';
import { wideRules } from './wide/rules.ts';
import { throughput } from './throughput/benchmark.ts';

const usage = `node tools/bench/main.ts [options] [benchmark ...]

  latency      apply to completed on the embedded cluster, beside a bare Job (starts a new cluster)
  throughput   tasks/s with fake pods, beside bare Jobs; memory and CPU time
  memory       what 10,000 finished tasks add to a master's memory, beside its disk
  history      an idle master's API requests and the start of sql with 5,000 finished Tasks, beside none; takes --tasks
  years        a master's memory and start after many tasks that it forgets, beside those after 10,000
  wide-rules   one task over 10 to 1,000 Vaults in the rules, also on SEV-SNP and TDX, beside its bare signatures
  wide-group   tasks over 100 Vaults through three real masters to the devnet, with stand-ins for Vaults and pods
  privacy      samplers beside OpenDP's; a million random steps of the budget ledger; 10,000 races of a revocation with a release;
               whole tasks on data sets that differ in one person
  timing       whether a clock tells neighbouring data apart under hostile statements; how long the recipes are held
  decoding     the share of its padding that a scan uses, on the values that take longest
  vault        reservations, queries, import, 1 M to 10 M records, beside bare DuckDB
  sources      a million rows from PostgreSQL into a Vault, beside DuckDB's bare copy
  pods         one slice as one, two and eight pods: the wait, the CPU time and the bytes
  dividends    an epoch's dividends for a million producers, and their proofs, beside bare hashing
  people       uploads, erasures and visitors in a Vault of a million receipts, beside one of 10,000
  payouts      the gas of a year's earnings, by the payout period
  delivery     a night's 100,000 rows into a Vault of 30 M records, beside an empty Vault
  living       a Vault that changes: questions with real enclaves beside bare DuckDB, revocations, memory, the volume
  size         a Vault that grows: CPU time and memory of its imports and of a question, beside bare DuckDB
  question     one question over 100 M records that skip the import, beside bare DuckDB
  sql-accuracy the error of five tables of real purchases, beside SmartNoise SQL and PipelineDP
  sql-coverage how often intervals hold the truth, on three public data sets
  sql-studies  nine questions on each of eight public data sets, under two policies
  sql-breakdowns whether the top three departments of each age are found or called uncertain
  sql-keys     how many of the ten commonest values of a free text are found
  sql-year     the useful answers that a year's budget gives, beside a tenth for each question
  sql-speed    the 16 SQL recipes over 10 M records, beside bare DuckDB and SmartNoise SQL
  key-join     10 M order lines and orders, joined within a Vault, beside bare DuckDB
  tpch         the error and time of TPC-H's queries over three Vaults, beside DuckDB
  tpch-try     the CPU time of a whole try of TPC-H's Q5 and Q9, beside DuckDB on the same files
  links        TPC-H's Q9 in a trial and in a Vault, also after an import and an erasure, beside bare DuckDB
  sql-wait     the command sql from Enter to the answer, beside its Task (starts a new cluster)
  sql-report   twenty statements in one Task, beside one (starts a new cluster)
  joins        a lift study of a million people a side, beside DuckDB in the clear and OpenMined PSI
  lookalike    the AUC of a model from a list of 5,000 among 100,000 people, beside pooled training
  compute      one rule over a million subjects, built in and as a module, beside bare DuckDB and wasmtime
  sums         ten outputs committed, masked, added and proven, beside Flower's SecAgg+
  noise        the error of a count over 3 to 1,000 Vaults, with whole and with shared noise, beside a trusted curator
  fits         coverage and width of regressions and survival curves, beside statsmodels and lifelines
  adjusted     adjusted models of fourteen public data sets in four families, their forecasts, and false effects
  flchain      a real study in three Vaults within one year's budget, and Cox models of other data, beside lifelines
  training     quality of private models and cost of a round, beside Opacus and Flower (installs 6 GB of Python packages)
  receipts     fields read right, speed and memory, beside Tesseract; takes MADE_UP=COUNT, SROIE=FOLDER and WILDRECEIPT=FOLDER
  start        the plugin's start, beside bare Node; takes OTHER_PLUGIN=FILE, another build to compare with
  try          from a CSV file of 100,000 and of 10 M rows to its answer, beside bare DuckDB
  serve        start, memory, stored and fresh results of the server for PostgreSQL's clients, beside the command sql
  consensus    decisions of the masters' log on the devnet, beside the bare transaction that orders a block
  calls        requests to the chain node for a block, a reading and an idle minute, beside a bare transaction
  chain        batches by tasks and escrows, trees of claims, claims a second

Without names: all, in this order. The figures go into tools/bench/results.md and the manual, unless the machine is busy.
  --quick      small sizes, to see that it works; writes nothing
  --attach     latency, sql-wait, sql-report: on the demo that runs already, instead of a new cluster
  --tasks N,M  throughput: these numbers of tasks instead of 100,1000; living, years: one number instead of 1000, 20000
  --records N,M  vault, living, size, try: these numbers of records instead of 1000000,10000000; delivery, question, sql-speed, pods: one number
  --people N,M   joins: these numbers of people a side instead of 1000000
  --producers N  dividends: this number of producers instead of 1000000
  --questions N,M  sql-speed, tpch: only these recipes or queries; writes nothing
  --scale X    tpch, links: this scale factor instead of 1; tpch-try: instead of 0.05
  --runs N     sql-speed, try, tpch-try: runs of each question instead of 3; sql-coverage: draws for each table instead of 200
  --no-write   print only; this also works on a busy machine
`;
const options = {
  quick: { type: 'boolean', default: false },
  attach: { type: 'boolean', default: false },
  tasks: { type: 'string' },
  records: { type: 'string' },
  people: { type: 'string' },
  producers: { type: 'string' },
  questions: { type: 'string' },
  scale: { type: 'string' },
  runs: { type: 'string' },
  'no-write': { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

const counts = (option: string, text: string, digits: number): number[] =>
  text.split(',').map((part) => {
    if (!/^[1-9]\d*$/.test(part) || part.length > digits) throw new Error(`${option} takes numbers such as 100,1000`);
    return Number(part);
  });

const main = async (): Promise<void> => {
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (values.help) return void process.stdout.write(usage);
  const scaleOr = (usual: number): number => {
    const scale = Number(values.scale ?? (values.quick ? 0.01 : usual));
    if (!(scale > 0)) throw new Error('--scale takes a number such as 0.1');
    return scale;
  };
  const benchmarks: Readonly<Record<string, () => Promise<BenchReport>>> = {
    latency: () => latency(values.quick, values.attach),
    throughput: () => throughput(counts('--tasks', values.tasks ?? (values.quick ? '10' : '100,1000'), 5)),
    memory: () => memory(values.quick),
    history: () => history(counts('--tasks', values.tasks ?? (values.quick ? '100' : '5000'), 5).at(-1)!),
    years: () => years(counts('--tasks', values.tasks ?? (values.quick ? '4000' : '20000'), 8).at(-1)!),
    'wide-rules': () => wideRules(values.quick),
    'wide-group': () => wideGroup(values.quick ? 12 : 100),
    privacy: () => privacy(values.quick),
    timing: () => timing(values.quick),
    decoding: () => (values.quick ? decoding(2 ** 16, 1) : decoding(2 ** 21, 3)),
    vault: () =>
      vault(values.quick, counts('--records', values.records ?? (values.quick ? '100000' : '1000000,10000000'), 9)),
    sources: () => sources(values.quick ? 100_000 : 1_000_000),
    pods: () =>
      pods(
        counts('--records', values.records ?? (values.quick ? '100000' : '40000000'), 9).at(-1)!,
        values.quick ? 1 : 3,
      ),
    dividends: () =>
      dividends(counts('--producers', values.producers ?? (values.quick ? '10000' : '1000000'), 7).at(-1)!),
    people: () => (values.quick ? people(100, 1000, 1) : people(10_000, 1_000_000, 9)),
    payouts,
    delivery: () => delivery(counts('--records', values.records ?? (values.quick ? '100000' : '30000000'), 9).at(-1)!),
    living: () =>
      living(
        counts('--records', values.records ?? (values.quick ? '100000' : '1000000,10000000'), 10),
        counts('--tasks', values.tasks ?? (values.quick ? '10' : '1000'), 5).at(-1)!,
      ),
    size: () => size(counts('--records', values.records ?? (values.quick ? '100000,200000' : '1000000,10000000'), 10)),
    question: () =>
      largeQuestion(counts('--records', values.records ?? (values.quick ? '100000' : '100000000'), 10).at(-1)!),
    'sql-accuracy': () => sqlAccuracy(values.quick),
    'sql-coverage': () =>
      values.quick ? sqlCoverage(4, 2) : sqlCoverage(40, counts('--runs', values.runs ?? '200', 4).at(-1)!),
    'sql-studies': () => sqlStudies(counts('--runs', values.runs ?? (values.quick ? '2' : '20'), 3).at(-1)!),
    'sql-keys': () => sqlKeys(values.quick ? 3 : 20),
    'sql-breakdowns': () => sqlBreakdowns(values.quick ? 10 : 100),
    'sql-year': () => sqlYear(values.quick ? 1 : 4),
    'sql-speed': () =>
      sqlSpeed({
        records: counts('--records', values.records ?? (values.quick ? '100000' : '10000000'), 9).at(-1)!,
        runs: counts('--runs', values.runs ?? (values.quick ? '1' : '3'), 2).at(-1)!,
        questions: values.questions === undefined ? undefined : counts('--questions', values.questions, 2),
      }),
    'key-join': () => keyJoin(values.quick ? 100_000 : 10_000_000, 3),
    tpch: () =>
      tpch(scaleOr(1), values.questions === undefined ? undefined : counts('--questions', values.questions, 2)),
    'tpch-try': () => tpchTrial(scaleOr(0.05), counts('--runs', values.runs ?? (values.quick ? '1' : '3'), 2).at(-1)!),
    links: () => links(scaleOr(1)),
    'sql-wait': () => sqlWait(values.quick, values.attach),
    'sql-report': () => sqlReport(values.quick, values.attach),
    joins: () => joins(counts('--people', values.people ?? (values.quick ? '20000' : '1000000'), 8), values.quick),
    lookalike: () => (values.quick ? lookalike(5000, 2) : lookalike(100_000, 20)),
    compute: () => compute(values.quick),
    sums: () => sums(values.quick),
    noise: () => noise(values.quick),
    fits: () => fits(values.quick ? 8 : 200),
    adjusted: () => adjusted(values.quick ? 2 : 200),
    flchain: () => flchain(values.quick ? 3 : 100),
    training: () => training(values.quick),
    receipts: () => receipts(values.quick),
    start: () => pluginStart(values.quick),
    try: () =>
      trial(
        counts('--records', values.records ?? (values.quick ? '100000' : '100000,10000000'), 9),
        counts('--runs', values.runs ?? (values.quick ? '1' : '3'), 2).at(-1)!,
      ),
    serve: () => serve(values.quick),
    consensus: () => agreement(values.quick),
    calls: () => calls(values.quick),
    chain: () => chain(values.quick),
  };
  const names = positionals.length > 0 ? positionals : Object.keys(benchmarks);
  const unknown = names.find((name) => !(name in benchmarks));
  if (unknown !== undefined)
    throw new Error(`there is no benchmark ${unknown}; there are ${Object.keys(benchmarks).join(', ')}`);
  const writes = !values.quick && !values['no-write'] && values.questions === undefined;
  for (const name of names) {
    const write = [
      'sql-accuracy',
      'sql-coverage',
      'sql-studies',
      'sql-breakdowns',
      'sql-keys',
      'sql-year',
      'noise',
      'fits',
      'adjusted',
      'flchain',
      'lookalike',
    ].includes(name)
      ? recordUntimed
      : record;
    await (writes ? write : printOnly)(benchmarks[name]!);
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
