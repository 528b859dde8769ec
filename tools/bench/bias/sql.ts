/**
 * Asks for a scenario's sales by segment many times, and pairs each cell's answers with its truth.
 * The question has the default options, and goes to two Vaults under the production policy.
 */
import { ignoring } from '@scs/client/core';
import { planReport } from '@scs/client/planner';
import { loadPostgres, type Postgres } from '@scs/client/postgres';
import {
  ask,
  mayBeBiased,
  quoteOf,
  reportQuoteContext,
  termsOf,
  type ReportAnswer,
  type Setting,
} from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Plan } from '@scs/protocol/plan';
import { total } from '@scs/statistics/numbers';
import { LocalGroup, productionPolicy } from '@scs/trial';
import { cellName, exactSumsOf } from './exact-sums.ts';
import type { Drawn, Family } from './score.ts';
import { scenarioOf, truthsOf, type Scenario } from './sql-scenarios.ts';

const TABLE = 'shop.sale';
const COLUMNS = {
  sum: 'sum(amount)',
  mean: 'avg(amount)',
  share: '100.0 * sum(amount) / sum(sum(amount)) OVER ()',
};

const policy = productionPolicy();

/**
 * Replaces PostgreSQL, which computes the statement's result from the noised cells, by a faster
 * fake. A share is computed 400 times for one answer. The cells arrive as JSON in the first
 * parameter: `key0` is the segment, and `value0` its sum or mean.
 */
const withFastQueries = (postgres: Postgres, { statistic }: Scenario): Postgres => {
  let fields: ReturnType<Postgres['query']>['fields'] | undefined;
  const query: Postgres['query'] = (sql, parameters = []) => {
    fields ??= postgres.query(sql, parameters).fields;
    const cells = JSON.parse(parameters[0]!) as { key0: string | null; value0: number | null }[];
    const divisor = statistic === 'share' ? total(cells.map(({ value0 }) => value0 ?? 0)) / 100 : 1;
    const textOf = (value: number | null): string | null =>
      value === null || divisor <= 0 ? null : String(value / divisor);
    return { fields, rows: cells.map(({ key0, value0 }) => [key0, textOf(value0)]) };
  };
  return { ...postgres, query };
};

const catalogueOf = ({ hasOneRow, cells }: Scenario): Catalogue => {
  const segments = Array.from({ length: cells }, (_, cell) => cellName(cell));
  const tableFile = `table: ${TABLE}
rows: ${hasOneRow ? 'one-per-subject' : 'many'}
columns:
  segment: { type: text, values: [${segments.join(', ')}] }
  amount: { type: integer }`;
  return withTableFile(tableFile, 'shop.yaml', 'Usage');
};

/** The first Vault holds all people, and the second only adds its noise. */
const groupOf = (scenario: Scenario, catalogue: Catalogue): LocalGroup => {
  const exactSums = exactSumsOf(scenario);
  const snapshot = {
    run: async (plan: Plan) => ({ ok: true as const, value: { cells: exactSums(plan), audience: new Uint8Array() } }),
    unboundedSums: () => Promise.reject(new Error('The truth comes from the scenario.')),
  };
  const vaults = [
    { vault: 'north/main', domain: TABLE, snapshot },
    { vault: 'south/main', domain: TABLE },
  ];
  return new LocalGroup({ catalogue, policy, vaults });
};

/**
 * Asks the scenario's question under `draws` draws of noise. A draw that is refused as hopeless has
 * no answer.
 */
export const answersTo = async (
  scenario: Scenario,
  seed: number,
  draws: number,
  given: Partial<Setting> = {},
): Promise<ReportAnswer[]> => {
  const postgres = await loadPostgres();
  const catalogue = catalogueOf(scenario);
  const group = groupOf(scenario, catalogue);
  const text = `SELECT segment, ${COLUMNS[scenario.statistic]} FROM sale GROUP BY 1`;
  const report = planReport({ text, name: 'statement' }, catalogue, postgres);
  const context = await reportQuoteContext(report, policy, termsOf({}), undefined);
  const setting = { ...group.settingOf(report), ...given };
  const { preparation } = await quoteOf(report, {}, { ...context, setting }, new Date());
  const engine = withFastQueries(postgres, scenario);
  const answers: ReportAnswer[] = [];
  for (let draw = 0; draw < draws; draw++) {
    const runner = group.runner({ seed: `${seed} ${draw}`, noise: 'normal' });
    const answer = await ask(preparation, runner, engine).catch(ignoring('AccuracyUnreachable'));
    if (answer) answers.push(answer);
  }
  return answers;
};

/** A suppressed cell shows no number, so it has no draw. */
const drawsOf = (answers: readonly ReportAnswer[], cell: number): Drawn[] =>
  answers.flatMap(({ statements }) => {
    const { columns, rows } = statements[0]!.result;
    const shown = rows.find(([key]) => key!.text === cellName(cell))?.[1];
    if (!shown?.interval) return [];
    return [{ value: Number(shown.text), ...shown.interval, isMarked: mayBeBiased(columns[1]!, shown) }];
  });

/** The rule that marks biased numbers leaves these intervals as they are. */
const unmarkedWidths = (answers: readonly ReportAnswer[], cell: number): number[] =>
  answers.flatMap(({ statements }) => {
    const shown = statements[0]!.result.rows.find(([key]) => key!.text === cellName(cell))?.[1];
    if (!shown?.interval || shown.mayBeBiased) return [];
    // A column without measured losses is marked as a whole, and keeps this interval beside its open one.
    const { low, high } = shown.interval.unbiased ?? shown.interval;
    return high - low;
  });

/** With `hasCellLosses`, a question may pay to measure what clipping takes from each cell. */
export const sqlFamily =
  ({ hasCellLosses }: { readonly hasCellLosses: boolean }): Family =>
  async (seed, draws) => {
    const scenario = scenarioOf(seed);
    const answers = await answersTo(scenario, seed, draws, { hasCellLosses });
    const isTame = scenario.group === 'tame';
    const paysForLosses = hasCellLosses && !scenario.hasOneRow;
    // In a tame scenario, answers without that expense show how much it widens the intervals.
    const plain = isTame && paysForLosses ? await answersTo(scenario, seed, draws, { hasCellLosses: false }) : answers;
    const numbers = truthsOf(scenario).map((truth, cell) => ({
      truth,
      draws: drawsOf(answers, cell),
      plainWidths: unmarkedWidths(plain, cell),
    }));
    return { kind: scenario.kind, group: scenario.group, numbers };
  };
