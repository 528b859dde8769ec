/**
 * The row of fixed width that a slice makes for each identifier. All its fields are whole numbers.
 * A row of zeros has no groups, so it stands for padding and for a Vault that lacks the person.
 *
 * In a join across Vaults, this row takes one person's partial aggregates to the joiner. A field's
 * `carry` is the index of its partial aggregate. Each partial aggregate has `limit` slots, and a
 * slot holds one group.
 */
import { groupNames } from '../../catalogue/catalogue.ts';
import { compareTexts, MAX_DAY, MIN_DAY } from '../constants.ts';
import { UNNAMED_TEXT } from '../free-text.ts';
import type { Constant, Expression } from '../plan-expressions.ts';
import type { ValueType } from '../types.ts';
import type { Relation } from '../plan.ts';
import type { ResolvedSql } from '../sources.ts';
import { nodesIn } from './parts.ts';
import type { ResolvedJoin } from './plan.ts';

export const MAX_CARRIED_COUNT = 10 ** 9;
const MAX_CARRIED_INTEGER = 1e18;
/** The ends of the integers of a plan that is not `revised`. */
export const UNREVISED_LIMITS = { carried: 1e12, joiner: 1e15 };
/** The years 1900 to 2179, in microseconds. A double holds the difference of any two exactly. */
export const JOINED_TIMES = [-2_208_988_800_000_000, 6_626_966_400_000_000] as const;
export const MAX_ROW_FIELDS = 512;

/** How many groups the partial aggregate had in all, but at most its limit plus one. */
interface GroupsField {
  readonly kind: 'groups';
  readonly carry: number;
  readonly low: 0;
  readonly high: number;
}

/**
 * One column of one group. Slot 0 has the greatest group, and slots without a group hold 0. A
 * boolean is 0 or 1, a date counts days since 1970, and a text is its index in `texts`.
 */
interface ValueField {
  readonly kind: 'value';
  readonly carry: number;
  readonly slot: number;
  readonly column: string;
  /** How subjects who share an identifier merge. A slot has its keys first, in their order. */
  readonly fn: 'key' | 'count' | 'sum' | 'min' | 'max';
  readonly type: ValueType;
  /** Values saturate at these ends. */
  readonly low: number;
  readonly high: number;
  /** The number for NULL, which lies below `low`. A count has none. */
  readonly ifNull: number | undefined;
  readonly texts?: readonly string[];
}

export type RowField = GroupsField | ValueField;

const expressionsIn = ({ sides, relations, statements }: ResolvedJoin): readonly Expression[] => {
  const parts = [sides.map((side) => side.relations), relations, statements];
  return Array.from(nodesIn(parts), ([node]) => node);
};

const comparedConstants = (node: Expression): readonly Constant[] => {
  if (node.op === 'in') return node.list;
  return node.op === 'lookup' ? node.from : [];
};

const producedTexts = (node: Expression): readonly Constant[] => {
  if (node.op === 'constant' && node.type === 'text') return [node.value];
  return node.op === 'lookup' && node.type === 'text' ? node.to : [];
};

const KINDS_WITHOUT_TEXTS = ['aggregate', 'key', 'listedNumbers', 'nullableBoolean'];

/** The texts that the catalogue lists for the scanned columns. */
const listedTexts = ({ sides }: ResolvedJoin): readonly string[] =>
  sides
    .flatMap(({ sources }) => sources)
    .filter(({ derivation }) => !KINDS_WITHOUT_TEXTS.includes(derivation.kind))
    .flatMap(({ derivation }) => groupNames(derivation));

/**
 * Lists the texts that a free text can be in the joiner: those that the plan compares with or uses
 * as cells, and `UNNAMED_TEXT` for all others.
 */
const namesOfFreeTexts = (plan: ResolvedJoin): readonly Constant[] => {
  if (!plan.sides.some(({ sources }) => sources.some(({ derivation }) => derivation.kind === 'text'))) return [];
  const compared = expressionsIn(plan).flatMap(comparedConstants);
  const cells = plan.statements.flatMap(({ dimensions }) => dimensions.flatMap((dimension) => dimension.cells));
  return [...compared, ...cells, UNNAMED_TEXT];
};

/** Every text that a value of the plan can be, but for Vaults' names, in the order of its bytes. */
export const textsOf = (plan: ResolvedJoin): readonly string[] => {
  const constants = [...listedTexts(plan), ...expressionsIn(plan).flatMap(producedTexts), ...namesOfFreeTexts(plan)];
  const texts = constants.filter((constant) => typeof constant === 'string');
  return [...new Set(texts)].toSorted(compareTexts);
};

/** A side as the compiler of reports takes it. */
export const sidePlan = ({ sides }: ResolvedJoin, side: number): Omit<ResolvedSql, 'statements'> => {
  const { domain, tables, relations, sources } = sides[side]!;
  return { domain, ...(tables && { tables }), relations, sources };
};

const mergeFunctionOf = (relation: Relation, column: string): ValueField['fn'] => {
  if (relation.op !== 'aggregate') return 'key';
  const aggregate = relation.aggregates.find(({ name }) => name === column);
  if (!aggregate) return 'key';
  return aggregate.fn === 'countDistinct' ? 'count' : aggregate.fn;
};

/** The values that a plan's rows can hold. */
interface Carried {
  readonly texts: readonly string[];
  readonly maxInteger: number;
}

const rangeOf = (type: ValueType, { texts, maxInteger }: Carried): readonly [low: number, high: number] => {
  const ranges: Readonly<Record<ValueType, readonly [number, number]>> = {
    boolean: [0, 1],
    date: [MIN_DAY, MAX_DAY],
    text: [0, Math.max(0, texts.length - 1)],
    integer: [-maxInteger, maxInteger],
    // The plan's check lets no side carry a decimal.
    decimal: [0, 0],
    timestamp: JOINED_TIMES,
  };
  return ranges[type];
};

/** The part of a field that is the same in every slot. */
type ColumnFormat = Omit<ValueField, 'kind' | 'carry' | 'slot'>;

const formatOf = (relation: Relation, column: string, type: ValueType, carried: Carried): ColumnFormat => {
  const fn = mergeFunctionOf(relation, column);
  const [low, high] = fn === 'count' ? [0, MAX_CARRIED_COUNT] : rangeOf(type, carried);
  // Beyond 2^53, `low - 1` would be rounded to `low`.
  const belowLow = Number.isSafeInteger(low) ? low - 1 : 2 * low;
  const format = { column, fn, type, low, high, ifNull: fn === 'count' ? undefined : belowLow };
  return type === 'text' ? { ...format, texts: carried.texts } : format;
};

/**
 * The fields of a side's row: for each partial aggregate its number of groups, and then slot after
 * slot.
 */
export const rowLayout = (plan: ResolvedJoin, side: number): readonly RowField[] => {
  const carried = { texts: textsOf(plan), maxInteger: plan.revised ? MAX_CARRIED_INTEGER : UNREVISED_LIMITS.carried };
  const { carries, relations } = plan.sides[side]!;
  const fields: RowField[] = [];
  for (const [carry, { input, limit, columns }] of carries.entries()) {
    fields.push({ kind: 'groups', carry, low: 0, high: limit + 1 });
    const formats = columns.map(({ name, type }) => formatOf(relations[input]!, name, type, carried));
    for (let slot = 0; slot < limit; slot++)
      for (const format of formats) fields.push({ kind: 'value', carry, slot, ...format });
  }
  return fields;
};
