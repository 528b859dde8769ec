/**
 * Builds the columns that one batch of fields adds to the nested SELECTs of `checked.ts`. A column
 * is named after its role and the batch's first field, as in "tidy/age". Most cells are plainly
 * spelled: a fast path parses them into "plain/age", and the later layers skip them. A batch holds
 * fields that are parsed alike, so its SQL is written once, for the first field. `batch.map`
 * applies an expression to each member. Within it, `batch.own` reads that member's part of an
 * earlier column.
 */
import { quoteIdentifier } from '@scs/protocol/core';
import { NOT_MISSING, type CellProblem } from '../../fields.ts';
import { normalizeNameSql } from '../name-sql.ts';
import { among, cellOf, readField, type CellCheck, type ExpectedField, type FieldReader } from '../columns.ts';
import type { Batch } from './batches.ts';
import { flagsSql } from './cell-notes.ts';
import { hasValidMarkers, tidyCell, type FieldInput } from './inputs.ts';
import { plainValueSql } from './plain-cells.ts';
import { remarksOn, tooPreciseSql, type Remark } from './remarks.ts';

/** A reason for which a row may be rejected. */
export type Fault = CellProblem & { readonly field: ExpectedField };

/** The SQL by which the outermost SELECT reads one field from its batch's columns. */
export interface FieldSql {
  readonly input: FieldInput;
  readonly name: string;
  readonly faults: readonly Fault[];
  readonly value: string;
  readonly flags: string;
  /**
   * Gives a text where storing the cell loses precision, and NULL elsewhere. It reads the column
   * with the role `excess`. Undefined if the field can't lose precision.
   */
  readonly precise: string | undefined;
  /** Tests for values that are valid but suspicious, such as the day 1900-01-01. */
  readonly remarks: readonly Remark[];
}

/** The definitions of the columns for each layer, from the innermost SELECT outwards. */
export interface Layers {
  /** The cell from the file. */
  readonly cells: readonly string[];
  /** The value of a plainly spelled cell, or NULL. */
  readonly plain: readonly string[];
  /** The normalized text. */
  readonly tidy: readonly string[];
  /** Bits that say what normalizing found. */
  readonly flags: readonly string[];
  /** These replace `cells` by the normalized text, with NULL for a missing value. */
  readonly tidyCells: readonly string[];
  readonly values: readonly string[];
  readonly remarks: readonly string[];
}

export interface BatchSql {
  readonly batch: Batch;
  readonly layers: Layers;
  /** Gives the index of a cell's first fault among those of its field. Undefined without checks. */
  readonly wrong: string | undefined;
  readonly members: readonly FieldSql[];
}

const columnOf = ({ first }: Batch, role: string): string => quoteIdentifier(`${role}/${first.field.name}`);

const define = (batch: Batch, role: string, expression: string | undefined): string[] =>
  expression === undefined ? [] : [`${batch.map(expression)} AS ${columnOf(batch, role)}`];

/** `plain` reads the fast path's value. It is undefined if the field has no fast path. */
const unlessPlain = (plain: string | undefined, expression: string): string =>
  plain ? `CASE WHEN ${plain} IS NULL THEN ${expression} END` : expression;

/**
 * Builds the fast path for plainly spelled cells. It skips the markers of missing values, because
 * one such as -99 would parse as a number.
 */
const unmarkedPlainSql = (input: FieldInput): string | undefined => {
  const { field, type } = input;
  const plain = plainValueSql(field, type);
  if (!plain || !(hasValidMarkers(input) || field.kind === 'boolean')) return plain;
  return `CASE WHEN NOT ${among(cellOf(field.name), field.markers)} THEN ${plain} END`;
};

const checksOf = (field: ExpectedField, { checks }: FieldReader): readonly CellCheck[] => {
  if (!field.isRequired) return checks;
  return [{ wrong: `${cellOf(field.name)} IS NULL`, reason: 'Missing', says: NOT_MISSING }, ...checks];
};

/** Each WHEN yields the index of its problem. A special message takes the index after it. */
const indexedChecks = (checks: readonly CellCheck[]): { problems: CellProblem[]; cases: string[] } => {
  const problems: CellProblem[] = [];
  const cases: string[] = [];
  for (const { wrong, special, ...problem } of checks) {
    const index = problems.length;
    problems.push(problem);
    if (special) problems.push({ ...problem, says: special.says });
    const indexSql = special ? `CASE WHEN ${special.when} THEN ${index + 1} ELSE ${index} END` : index;
    cases.push(`WHEN ${wrong} THEN ${indexSql}`);
  }
  return { problems, cases };
};

/** A text stays raw here, because the later layers tidy it. */
const cellsLayer = (batch: Batch): string[] => {
  const { field, type } = batch.first;
  const cells = type === 'VARCHAR' ? batch.cells(({ raw }) => raw) : batch.cells(tidyCell);
  return [`${cells} AS ${cellOf(field.name)}`];
};

type TidyingLayers = Pick<Layers, 'tidy' | 'flags' | 'tidyCells'>;
const NO_TIDYING: TidyingLayers = { tidy: [], flags: [], tidyCells: [] };

const tidyingLayers = (batch: Batch, plain: string | undefined): TidyingLayers => {
  const { field } = batch.first;
  const cell = cellOf(field.name);
  const tidy = batch.own(columnOf(batch, 'tidy'));
  const whenPlain = plain ? `WHEN ${plain} IS NOT NULL THEN ${cell}` : '';
  return {
    tidy: define(batch, 'tidy', field.isVerbatim ? cell : unlessPlain(plain, normalizeNameSql(cell))),
    flags: define(batch, 'flag', unlessPlain(plain, flagsSql(field, cell, tidy))),
    tidyCells: define(batch, 'cell', `CASE ${whenPlain} WHEN NOT ${among(tidy, field.markers)} THEN ${tidy} END`),
  };
};

const parsedValueOf = (batch: Batch): string => batch.own(columnOf(batch, 'value'));
const remarksOf = (batch: Batch, { field, type }: FieldInput): readonly Remark[] =>
  field.read ? [] : remarksOn(field, type, parsedValueOf(batch));

const remarksLayer = (batch: Batch, plain: string | undefined, tooPrecise: string | undefined): string[] => {
  const excess = tooPrecise ? define(batch, 'excess', unlessPlain(plain, tooPrecise)) : [];
  const remarks = remarksOf(batch, batch.first).flatMap(({ ofRow }, i) => define(batch, `remark${i}`, ofRow));
  return [...excess, ...remarks];
};

/** The checks and the optional columns that all members of a batch share. */
interface SharedColumns {
  readonly problems: readonly CellProblem[];
  readonly hasFlags: boolean;
  readonly hasExcess: boolean;
}

const memberSql = (batch: Batch, input: FieldInput, { problems, hasFlags, hasExcess }: SharedColumns): FieldSql => {
  const read = (role: string): string => batch.partOf(columnOf(batch, role), input);
  return {
    input,
    name: input.field.name,
    faults: problems.map((problem) => ({ ...problem, field: input.field })),
    value: read('value'),
    flags: hasFlags ? read('flag') : 'NULL::TINYINT',
    precise: hasExcess ? read('excess') : undefined,
    remarks: remarksOf(batch, input).map((remark, i) => ({ ...remark, ofRow: read(`remark${i}`) })),
  };
};

/** `digests` has the readers of the identifiers, by their fields' names. */
export const batchSql = (batch: Batch, digests: ReadonlyMap<string, FieldReader>, mayBeUntidy: boolean): BatchSql => {
  const { field, type } = batch.first;
  const customReader = digests.get(field.name) ?? field.read?.(type);
  const reader = customReader ?? readField(field, type);
  const fastPath = customReader ? undefined : unmarkedPlainSql(batch.first);
  const plain = fastPath ? batch.own(columnOf(batch, 'plain')) : undefined;
  const tidies = mayBeUntidy && type === 'VARCHAR';
  const tooPrecise = tooPreciseSql(field, type, parsedValueOf(batch));
  const { problems, cases } = indexedChecks(checksOf(field, reader));
  const shared = { problems, hasFlags: tidies, hasExcess: tooPrecise !== undefined };
  return {
    batch,
    layers: {
      cells: cellsLayer(batch),
      plain: define(batch, 'plain', fastPath),
      ...(tidies ? tidyingLayers(batch, plain) : NO_TIDYING),
      values: define(batch, 'value', plain ? `coalesce(${plain}, ${reader.value})` : reader.value),
      remarks: remarksLayer(batch, plain, tooPrecise),
    },
    wrong: cases.length > 0 ? unlessPlain(plain, `CASE ${cases.join(' ')} END`) : undefined,
    members: batch.members.map((input) => memberSql(batch, input, shared)),
  };
};
