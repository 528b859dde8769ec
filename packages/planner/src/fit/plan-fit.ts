/**
 * Plans a fit, such as a regression or survival curves, from its statement and the catalogue alone
 * (docs/design/models.md, "Fits for inference"). The statement selects one row per person, whose columns are encoded as
 * integers.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { explain, joinMessages, mention, msg, perTool, SETTINGS, type Message } from '@scs/protocol/core';
import { FitSpec, MAX_FEATURES } from '@scs/protocol/plan';
import { fitOptionsProblem, fitTraining } from '@scs/protocol/rules';
import type { RowsPlan } from '@scs/protocol/sql';
import { UsageError } from '../errors.ts';
import { and, isNotNull } from '../algebra/value.ts';
import { planRows, type PlannedRows, type RowColumn } from '../plan-rows.ts';
import { SUBJECT, type SqlSource } from '../refusal.ts';
import type { Postgres } from '../postgres/postgres.ts';
import {
  amountColumn,
  binaryColumn,
  countColumn,
  featureColumn,
  flag,
  groupColumn,
  named,
  numberColumn,
  timeColumns,
  type EncodedColumn,
} from './columns.ts';
import { columnsUsed, formulaColumns } from './formula-columns.ts';
import { parseFormula, type Formula } from './formula.ts';
import { withNewestMethod } from './method.ts';
import { predictorColumns } from './predictor-columns.ts';
import type { FitDesign } from '../formats/fit-design.ts';

export interface PlannedFit
  extends FitDesign, Pick<PlannedRows, 'source' | 'today' | 'tables' | 'vaults' | 'warnings' | 'relation'> {
  /** As it is signed, with its columns. */
  readonly fit: FitSpec;
  readonly plan: RowsPlan;
}

const optionNamed = (name: string): Message => {
  const setting = SETTINGS.model.find((one) => one === name);
  return setting ? mention(setting) : name;
};

/** Takes the label, the time and the event from the formula. Throws UsageError. */
const withRolesOfFormula = (fit: FitSpec): FitSpec => {
  if (fit.formula === undefined) return fit;
  if (!withNewestMethod(fit).method)
    throw new UsageError(msg`A fit of kind ${fit.kind} takes no ${mention('formula')}.`);
  const { roles } = parseFormula(fit.formula);
  const isCox = fit.kind === 'cox';
  const beginsWithSurv = roles.event !== undefined;
  if (beginsWithSurv !== isCox)
    throw new UsageError(`The formula of fit ${fit.kind} begins with ${isCox ? 'Surv(TIME, EVENT)' : 'the label'} ~.`);
  const conflicting = (['label', 'time', 'event'] as const).find(
    (role) => roles[role] && fit[role] && roles[role] !== fit[role],
  );
  if (conflicting)
    throw new UsageError(
      msg`The formula names another ${conflicting} than ${mention(conflicting)}. Leave that option out.`,
    );
  return { ...fit, ...roles };
};

/** Validates the options that say what is fitted. Throws UsageError. */
export const fitSpecOf = (options: FitSpec): FitSpec => {
  const given = Object.entries(options).filter(([name, value]) => value !== undefined && name !== 'columns');
  const { data, error } = FitSpec.safeParse(Object.fromEntries(given));
  if (!data) {
    const problems = error.issues.map(({ path, message }) => msg`${optionNamed(path.join())}: ${message}.`);
    throw new UsageError(joinMessages(problems, ' '));
  }
  const fit = withRolesOfFormula(data);
  const problem = fitOptionsProblem(withNewestMethod(fit));
  if (!problem) return fit;
  const option = problem.option ? msg` ${optionNamed(problem.option)}` : '';
  const help = perTool({ command: ' See kubectl symphony fit --help.' }, '');
  throw new UsageError(msg`A fit of kind ${fit.kind} ${problem.text}${option}.${help}`);
};

/** PostgreSQL gives these names to columns without AS. They say nothing in a model. */
const DEFAULT_NAMES = ['?column?', 'least', 'greatest', 'coalesce', 'case'];

/** Refuses a column that repeats another, or that has no name of its own. */
export const checkDistinct = (columns: readonly RowColumn[]): void => {
  for (const [i, { name, definition, refusal }] of columns.entries()) {
    const earlier = columns.slice(0, i);
    const twin = earlier.find((other) => other.definition === definition);
    if (twin) throw refusal('SqlInvalid', `This is the same as the column ${twin.name}. Leave one of them out.`);
    if (DEFAULT_NAMES.includes(name) || earlier.some((other) => other.name === name))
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
    const grouping = by.length === 0 ? msg`, and at most one column that ${mention('by')} names` : '';
    throw unused.refusal(
      'SqlInvalid',
      msg`Curves can't be adjusted for ${unused.name}. Select only ${wanted}${grouping}. For adjusted hazard ratios, use fit cox.`,
    );
  }
  const [encodedTime, encodedEvent] = timeColumns(time, event, fit.until);
  return [encodedTime, ...by.map(groupColumn), encodedEvent];
};

/** A feature has a term for each of its integers, and an interaction one for each pair of them. */
const termCountOf = (features: readonly EncodedColumn[]): number => {
  const sizes = new Map(features.map(({ description, integers }) => [description.name, integers.length]));
  let count = 0;
  for (const { description, integers } of features) {
    count += integers.length;
    for (const partner of description.interacts ?? []) count += integers.length * sizes.get(partner)!;
  }
  return count;
};

const checkTermCount = (rows: PlannedRows, outcomes: readonly RowColumn[], terms: number, most: number): void => {
  const names = outcomes.map(({ name }) => name).join(' and ');
  if (terms === 0) throw rows.refusal('SqlInvalid', msg`Select at least one feature beside ${SUBJECT} and ${names}.`);
  if (terms > most) {
    const message = `A model has at most ${most} features, and this has ${terms}. A listed column counts once for each value but the first. Select fewer columns, or merge values with CASE.`;
    throw rows.refusal('SqlTooLarge', message);
  }
};

const outcomeColumns = ({ kind, until }: FitSpec, label: RowColumn, time: RowColumn | undefined): EncodedColumn[] => {
  if (kind === 'cox') return timeColumns(time!, label, until);
  if (kind === 'poisson') return [...(time ? [amountColumn(time)] : []), countColumn(label)];
  return [kind === 'linear' && label.type !== 'boolean' ? numberColumn(label) : binaryColumn(label)];
};

/** Encodes the features, then the outcomes. Without `ofFormula`, all other columns are features. */
export const modelColumns = (
  rows: PlannedRows,
  fit: FitSpec,
  maxFeatures = MAX_FEATURES,
  ofFormula?: readonly EncodedColumn[],
): EncodedColumn[] => {
  const time = fit.time === undefined ? undefined : named(rows, fit.time);
  const label = named(rows, fit.label ?? fit.event);
  if (time === label) throw rows.refusal('SqlInvalid', 'The time and the event each need a column of their own.');
  const outcomes = time ? [time, label] : [label];
  const features = ofFormula ?? rows.columns.filter((column) => !outcomes.includes(column)).map(featureColumn);
  checkTermCount(rows, outcomes, termCountOf(features), time ? maxFeatures - 1 : maxFeatures);
  return [...features, ...outcomeColumns(fit, label, time)];
};

/** Checks that --risks names a feature with two values, and spells it as the statement does. */
const risksOf = (rows: PlannedRows, { risks }: FitSpec, columns: FitDesign['columns']): Pick<FitSpec, 'risks'> => {
  if (risks === undefined) return {};
  const { name, refusal } = named(rows, risks);
  const features = columns.slice(0, -1);
  if (features.some((column) => column.name === name && column.values?.length === 2)) return { risks: name };
  throw refusal(
    'SqlInvalid',
    msg`${mention('risks')} compares the two values of a feature. Select a condition, as in ${name} = ... AS exposed.`,
  );
};

const encodeColumns = (
  rows: PlannedRows,
  fit: FitSpec,
  formula: Formula | undefined,
  vaults: readonly string[],
): EncodedColumn[] => {
  if (fit.kind === 'survival') return survivalColumns(rows, fit);
  if (!formula) return modelColumns(rows, fit);
  return modelColumns(rows, fit, MAX_FEATURES, formulaColumns(rows, formula, vaults));
};

/** A row has the encoded integers. Unless they encode NULL too, a last flag says that none is. */
const planOf = (rows: PlannedRows, encoded: readonly EncodedColumn[], { kind }: FitSpec): RowsPlan => {
  const row = encoded.flatMap(({ integers }) => integers);
  if (kind === 'predictor') return rows.plan(row);
  const isComplete = and(...rows.columns.map(({ expression }) => isNotNull(expression)));
  return rows.plan([...row, flag(isComplete)]);
};

/**
 * Plans a fit over rows that are planned already. `vaults` are the values of a formula's term
 * `vault`. Throws SqlError or UsageError.
 */
export const fitOfRows = (selected: PlannedRows, options: FitSpec, vaults: readonly string[]): PlannedFit => {
  const asked = fitSpecOf(options);
  const { label, time, event } = asked;
  const formula = asked.formula === undefined ? undefined : parseFormula(asked.formula);
  const rows = formula ? { ...selected, columns: columnsUsed(selected, formula, [label, time, event]) } : selected;
  checkDistinct(rows.columns);
  const { encoded, notes } =
    asked.kind === 'predictor'
      ? predictorColumns(rows, label)
      : { encoded: encodeColumns(rows, asked, formula, vaults), notes: [] };
  const columns = encoded.map(({ description }) => description);
  const fit = { ...asked, ...risksOf(rows, asked, columns), columns };
  const training = fitTraining(fit);
  if (!training.ok) throw rows.refusal('SqlInvalid', explain(training.rejection));
  const warnings = [...rows.warnings, ...notes];
  return { ...rows, warnings, fit, columns, training: training.value, plan: planOf(rows, encoded, fit) };
};

/**
 * Keeps the method and the Vaults that `fit` names. `today` is the date for current_date. Throws
 * SqlError or UsageError.
 */
export const planFit = (
  source: SqlSource,
  fit: FitSpec,
  catalogue: Catalogue,
  postgres: Postgres,
  today?: string,
): PlannedFit => {
  const rows = planRows(source, catalogue, postgres, today);
  const vaultColumn = fit.columns?.find(({ vaults }) => vaults);
  return fitOfRows(rows, fit, vaultColumn?.values ?? []);
};
