/**
 * Refuses what could depend on the end of a long text. A plan reads the first 128 characters of a text, and only a
 * column that is declared `long` may have more.
 *
 * The check follows each value that the statement uses down to its scan, and finds how many of its first characters are
 * right. For example, substring(note, 11) has 118, so LIKE 'a%' is right on it, and LIKE '%a' is refused.
 */
import {
  isTextFunction,
  linkedColumn,
  MAX_TEXT_CHARACTERS,
  patternParts,
  type Constant,
  type Expression,
  type Table,
  type TableColumn,
  type TextFunction,
} from '@scs/protocol/sql';
import { quoteIdentifier } from '@scs/protocol/core';
import { meetsFault } from '../known-faults.ts';
import { Refusal } from '../refusal.ts';
import type { PersonRelation } from './relation.ts';
import { relationsIn } from './tables-read.ts';
import { column, constantIn, operandsOf, origins } from './value.ts';

/** A value that is all there, with at most `longest` characters if it is a text. */
interface Whole {
  readonly longest: number;
  readonly from?: undefined;
}
/** A text that may lack its end. Its first `seen` characters are right. */
interface Cut {
  readonly from: string;
  readonly seen: number;
}
type Reading = Whole | Cut;

const NO_TEXT: Whole = { longest: 0 };
const isCut = (reading: Reading): reading is Cut => reading.from !== undefined;

const ofConstants = (constants: readonly Constant[]): Whole => ({
  longest: Math.max(0, ...constants.map((one) => (typeof one === 'string' ? Array.from(one).length : 0))),
});

/** A choice among values, as by CASE or max(). The greatest text has the greatest beginning, so that stays right. */
const oneOf = (readings: readonly Reading[]): Reading =>
  readings.reduce((a, b) => {
    if (isCut(a)) return isCut(b) && b.seen < a.seen ? b : a;
    return isCut(b) || b.longest > a.longest ? b : a;
  }, NO_TEXT);

const PLAIN_NAME = /^[a-z_][a-z0-9_]*$/;

/** `use` continues "so it can't ...". */
const refusal = ({ from }: Cut, use: string, at: number | undefined): Refusal => {
  meetsFault('longTexts');
  const start = `left(${PLAIN_NAME.test(from) ? from : quoteIdentifier(from)}, ${MAX_TEXT_CHARACTERS})`;
  const message = `${from} has long values, and SCS reads their first ${MAX_TEXT_CHARACTERS} characters, so it can't ${use}. Write ${start} if those are enough, or ask its owners for a computed column.`;
  return new Refusal('SqlUnsupported', message, at);
};

/** Whether the first characters decide the pattern: it is a prefix, or a whole text that is shorter. */
const isDecidedBy = (seen: number, pattern: string): boolean => {
  const parts = patternParts(pattern)!;
  const fixed = parts.findLastIndex((part) => part !== '%') + 1;
  if (parts.slice(0, fixed).includes('%')) return false;
  return fixed < parts.length ? fixed <= seen : fixed < seen;
};

const USES_OF_ALL = {
  trim: 'trim them',
  right: 'take their ends',
  splitPart: 'split them',
  replace: 'replace in them',
  length: 'measure them',
  toNumber: 'cast them',
} as const;

const textResult = (
  op: TextFunction,
  text: Reading,
  constants: readonly Constant[],
  at: number | undefined,
): Reading => {
  const [first, second] = constants.map(Number) as [number, number];
  if (!isCut(text)) return { longest: Math.min(text.longest, op === 'substring' ? second : Infinity) };
  if (op === 'lower' || op === 'upper') return text;
  if (op === 'substring') {
    const seen = Math.max(0, text.seen - (first - 1));
    return second <= seen ? { longest: second } : { ...text, seen };
  }
  if (op !== 'like') throw refusal(text, USES_OF_ALL[op], at);
  if (!isDecidedBy(text.seen, String(constants[0]))) throw refusal(text, 'match a pattern that looks further', at);
  return NO_TEXT;
};

/** A cut text compares rightly with a shorter one, because the two differ within its right characters. */
const checkComparison = (sides: readonly Reading[], at: number | undefined): void => {
  const [cut, second] = sides.filter(isCut);
  const isShorter = (side: Reading): boolean => isCut(side) || side.longest < cut!.seen;
  if (cut && (second || !sides.every(isShorter)))
    throw refusal(cut, 'compare them with a text that may be as long', at);
};

const COMPARISONS = new Set(['eq', 'ne', 'lt', 'le', 'gt', 'ge', 'same']);

type Part = { readonly value?: Expression; readonly filter?: Expression };

export class LongTexts {
  readonly #tables: readonly Table[];
  readonly #columns = new Map<PersonRelation, Map<string, Reading>>();

  constructor(tables: readonly Table[]) {
    this.#tables = tables;
  }

  /** Checks the conditions, groupings, joins and windows under the relation. */
  checkRows(relation: PersonRelation): void {
    for (const one of relationsIn([relation])) this.#checkOperator(one);
  }

  /** Checks a value that is grouped by, ordered by or counted as distinct. */
  checkWhole(value: Expression, rows: PersonRelation, use: string, at?: number): void {
    const reading = this.read(value, rows, at);
    if (isCut(reading)) throw refusal(reading, use, origins.get(value) ?? at);
  }

  /** Checks the argument of an aggregate or of a window's function. */
  readPart({ fn, value, filter }: Part & { readonly fn: string }, rows: PersonRelation, at?: number): Reading {
    if (filter) this.read(filter, rows, at);
    if (value && fn === 'countDistinct') this.checkWhole(value, rows, 'count the distinct ones', at);
    const reading = value ? this.read(value, rows, at) : NO_TEXT;
    return fn.startsWith('count') ? NO_TEXT : reading;
  }

  /** Throws Refusal if the value could depend on the end of a text, unless it is that text. */
  read(value: Expression, rows: PersonRelation, around?: number): Reading {
    if (value.op === 'column') return this.#column(value.name, rows);
    if (value.op === 'constant') return ofConstants([value.value]);
    const at = origins.get(value) ?? around;
    const operands = operandsOf(value);
    const readings = operands.map((operand) => this.read(operand, rows, at));
    if (value.op === 'in' || value.op === 'lookup') {
      checkComparison([...readings, ofConstants(value.op === 'in' ? value.list : value.from)], at);
      return value.op === 'in' ? NO_TEXT : ofConstants(value.to);
    }
    if (isTextFunction(value.op)) {
      const constants = operands.slice(1).map((operand) => constantIn(operand) ?? null);
      return textResult(value.op, readings[0]!, constants, at);
    }
    if (COMPARISONS.has(value.op)) checkComparison(readings, at);
    return COMPARISONS.has(value.op) || value.op === 'isNull' ? NO_TEXT : oneOf(readings);
  }

  #checkOperator(relation: PersonRelation): void {
    const { operator, sharesOutcomes } = relation;
    const [left, right] = relation.inputs as [PersonRelation, PersonRelation];
    const at = origins.get(operator);
    if (operator.op === 'filter') this.read(operator.where, left);
    if (operator.op === 'aggregate' && !sharesOutcomes)
      for (const key of operator.keys) this.checkWhole(column(key), left, 'tell them apart', at);
    if ((operator.op === 'join' && !sharesOutcomes) || operator.op === 'product')
      for (const key of operator.on)
        checkComparison([this.#column(key.left, left), this.#column(key.right, right)], at);
    if (operator.op === 'window')
      for (const key of operator.partition) this.checkWhole(key, left, 'tell them apart', at);
    if (operator.op === 'pairing') this.read(operator.on, relation);
    if (operator.op === 'window' || operator.op === 'pairing')
      for (const { value } of operator.order) this.checkWhole(value, relation, 'order by them', at);
  }

  #column(name: string, relation: PersonRelation): Reading {
    const known = this.#columns.get(relation) ?? new Map<string, Reading>();
    this.#columns.set(relation, known);
    if (!known.has(name)) known.set(name, this.#readColumn(name, relation));
    return known.get(name)!;
  }

  #readColumn(name: string, { operator, inputs }: PersonRelation): Reading {
    const [input] = inputs as [PersonRelation];
    if (operator.op === 'scan') return this.#scanned(operator.table!, name);
    if (operator.op === 'project') return this.read(operator.columns.find((one) => one.name === name)!.value, input);
    const parts =
      operator.op === 'aggregate' ? operator.aggregates : operator.op === 'window' ? operator.functions : [];
    const part = parts.find((one) => one.name === name);
    if (part) return this.readPart(part, input, origins.get(operator));
    return oneOf(inputs.filter(({ columns }) => columns.includes(name)).map((one) => this.#column(name, one)));
  }

  #scanned(tableName: string, name: string): Reading {
    const columns = this.#tables.find((table) => table.name === tableName)?.columns ?? [];
    const { attribute, values } =
      columns.find((one) => one.name === name) ?? linkedColumn(this.#tables, tableName, name) ?? {};
    if (values) return ofConstants(values);
    // A field that is named directly can't be declared long, so it follows its columns.
    const sharesField = (other: TableColumn): boolean => other.attribute.derivation.from === attribute?.derivation.from;
    const isText = attribute?.derivation.kind === 'text';
    const isLong = isText && (attribute.long ?? columns.some((other) => other.attribute.long && sharesField(other)));
    return isLong ? { from: name.split('>').at(-1)!, seen: MAX_TEXT_CHARACTERS } : { longest: MAX_TEXT_CHARACTERS };
  }
}

/** Undefined if no table has a long column, so that other statements are planned without the check. */
export const longTextsOf = (tables: readonly Table[]): LongTexts | undefined =>
  tables.some(({ columns }) => columns.some(({ attribute }) => attribute.long)) ? new LongTexts(tables) : undefined;
