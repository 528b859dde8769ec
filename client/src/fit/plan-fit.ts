/** Plans a fit from its statement and the catalogue alone (ADR 0122). */
import type { Catalogue } from '@scs/protocol/catalogue';
import { explain, nearestName } from '@scs/protocol/core';
import { FitSpec, MAX_FEATURES } from '@scs/protocol/plan';
import { fitOptionsProblem, fitTraining } from '@scs/protocol/rules';
import type { RowsPlan } from '@scs/protocol/sql';
import { UsageError } from '../errors.ts';
import { and, isNotNull } from '../sql/planner/algebra/value.ts';
import { planRows, type PlannedRows, type RowColumn } from '../sql/planner/plan-rows.ts';
import type { SqlSource } from '../sql/planner/refusal.ts';
import type { Postgres } from '../sql/postgres.ts';
import {
  binaryColumn,
  featureColumn,
  flag,
  groupColumn,
  numberColumn,
  timeColumns,
  type EncodedColumn,
} from './columns.ts';
import type { FitDesign } from './rounds.ts';

export interface PlannedFit
  extends FitDesign, Pick<PlannedRows, 'source' | 'today' | 'tables' | 'vaults' | 'warnings'> {
  /** As it is signed, with its columns. */
  readonly fit: FitSpec;
  readonly plan: RowsPlan;
}

/** Picks the options that say what is fitted. `prefix` stands before a name. Throws UsageError. */
export const fitSpecOf = (options: FitSpec, prefix = 'option '): FitSpec => {
  const given = Object.entries(options).filter(([name, value]) => value !== undefined && name !== 'columns');
  const { data, error } = FitSpec.safeParse(Object.fromEntries(given));
  if (!data)
    throw new UsageError(error.issues.map(({ path, message }) => `${prefix}${path.join()}: ${message}.`).join(' '));
  const problem = fitOptionsProblem(data, prefix);
  if (problem) throw new UsageError(`A${problem.slice(1)}. See kubectl symphony fit --help.`);
  return data;
};

/** SQL writes a name in lower case unless it is quoted, and an option has no quotes. */
const named = ({ columns, refusal }: PlannedRows, name = ''): RowColumn => {
  const found = columns.find((one) => one.name === name) ?? columns.find((one) => one.name === name.toLowerCase());
  if (found) return found;
  const names = columns.map((one) => one.name);
  const nearest = nearestName(name, names);
  const hint = nearest ? `Did you mean ${nearest}?` : `It selects ${['subject', ...names].join(', ')}.`;
  throw refusal('SqlUnknownName', `The statement selects no column ${name}. ${hint}`);
};

export const checkDistinct = (columns: readonly RowColumn[]): void => {
  for (const [i, { name, definition, refusal }] of columns.entries()) {
    const earlier = columns.slice(0, i);
    const twin = earlier.find((other) => other.definition === definition);
    if (twin) throw refusal('SqlInvalid', `This is the same as the column ${twin.name}. Leave one of them out.`);
    if (['?column?', 'least', 'greatest', 'coalesce', 'case', ...earlier.map((other) => other.name)].includes(name))
      throw refusal('SqlInvalid', 'Give this column a name of its own, with AS.');
  }
};

const survivalColumns = (rows: PlannedRows, fit: FitSpec): EncodedColumn[] => {
  const time = named(rows, fit.time);
  const event = named(rows, fit.event);
  const by = fit.by === undefined ? [] : [named(rows, fit.by)];
  const used = new Set([time, event, ...by]);
  if (used.size < 2 + by.length)
    throw rows.refusal('SqlInvalid', 'The time, the event and the group each need a column of their own.');
  const unused = rows.columns.find((column) => !used.has(column));
  if (unused) {
    const wanted = ['subject', ...[...used].map(({ name }) => name)].join(', ');
    const grouping = by.length === 0 ? ', and at most one column that --by names' : '';
    throw unused.refusal(
      'SqlInvalid',
      `Curves can't be adjusted for ${unused.name}. Select only ${wanted}${grouping}. For adjusted hazard ratios, use fit cox.`,
    );
  }
  return timeColumns(time, event, fit.until).toSpliced(1, 0, ...by.map(groupColumn));
};

/** All columns but the outcomes are features. */
const featureColumns = (rows: PlannedRows, outcomes: readonly RowColumn[], most: number): EncodedColumn[] => {
  const features = rows.columns.filter((column) => !outcomes.includes(column)).map(featureColumn);
  const names = outcomes.map(({ name }) => name).join(' and ');
  const terms = features.flatMap(({ integers }) => integers).length;
  if (terms === 0) throw rows.refusal('SqlInvalid', `Select at least one feature beside subject and ${names}.`);
  if (terms > most) {
    const message = `A model has at most ${most} features, and this has ${terms}. A listed column counts once for each value but the first. Select fewer columns, or merge values with CASE.`;
    throw rows.refusal('SqlTooLarge', message);
  }
  return features;
};

const coxColumns = (rows: PlannedRows, fit: FitSpec): EncodedColumn[] => {
  const time = named(rows, fit.time);
  const event = named(rows, fit.event);
  if (time === event) throw rows.refusal('SqlInvalid', 'The time and the event each need a column of their own.');
  return [...featureColumns(rows, [time, event], MAX_FEATURES - 1), ...timeColumns(time, event, fit.until)];
};

export const modelColumns = (rows: PlannedRows, fit: FitSpec, most = MAX_FEATURES): EncodedColumn[] => {
  const label = named(rows, fit.label);
  const features = featureColumns(rows, [label], most);
  return [...features, fit.kind === 'linear' && label.type !== 'boolean' ? numberColumn(label) : binaryColumn(label)];
};

const TIMED: Partial<Record<FitSpec['kind'], typeof coxColumns>> = { survival: survivalColumns, cox: coxColumns };

/** `today` is the date for current_date. Throws SqlError or UsageError. */
export const planFit = (
  source: SqlSource,
  options: FitSpec,
  catalogue: Catalogue,
  postgres: Postgres,
  today?: string,
): PlannedFit => {
  const asked = fitSpecOf(options);
  const rows = planRows(source, catalogue, postgres, today);
  checkDistinct(rows.columns);
  const encoded = (TIMED[asked.kind] ?? modelColumns)(rows, asked);
  const columns = encoded.map(({ description }) => description);
  const fit = { ...asked, columns };
  const training = fitTraining(fit);
  if (!training.ok) throw rows.refusal('SqlInvalid', explain(training.rejection));
  const isComplete = and(...rows.columns.map(({ expression }) => isNotNull(expression)));
  const plan = rows.plan([...encoded.flatMap(({ integers }) => integers), flag(isComplete)]);
  return { ...rows, fit, columns, training: training.value, plan };
};
