/**
 * Translates the casts that a plan computes itself. All others go to `evaluate`, where PostgreSQL
 * computes the cast for each possible value. Free text (`isOpenValue`) has no list of values, so it
 * can't go there. `INSTANT` is a timestamp with a time of day, whereas the `isDay` types hold only
 * midnights.
 */
import type { Node, TypeCast } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import { as, lastName } from '../postgres/syntax-tree.ts';
import { evaluate } from './evaluate.ts';
import { dated, roundedTime } from './timestamps.ts';
import { translate, type Scope } from '../bind/scope.ts';
import { INSTANT, isDay, isNumber, isWhole, type SqlType, type Value } from '../algebra/value.ts';
import { isOpenValue, textPart } from './free-text.ts';
import { castListedText, freeTextAsNumber } from './text-casts.ts';
import { MAX_DIGITS, rounded, toDigits } from './functions.ts';
import { meetsFault } from '../known-faults.ts';
import { Refusal } from '../refusal.ts';

const CAST_TYPES = new Map<string, SqlType>([
  ['int2', 'integer'],
  ['int4', 'integer'],
  ['int8', 'bigint'],
  ['numeric', 'numeric'],
  ['float4', 'float8'],
  ['float8', 'float8'],
  ['date', 'date'],
  ['timestamp', 'timestamp'],
  ['timestamptz', 'timestamptz'],
  ['text', 'text'],
  ['bool', 'boolean'],
]);

/** A timestamp counts microseconds. */
const TIMESTAMP_DIGITS = 6;

/** Rounds a time as a cast to timestamp(digits) does, or warns that it can't. */
const withDigits = (time: Value, digits: number, { context }: Scope): Value => {
  if (digits >= TIMESTAMP_DIGITS) return time;
  const columns = time.source ? [time.source] : context.tables.flatMap((table) => table.columns);
  // A `minimumDays` above 0 means that the catalogue hides the column's time of day.
  if (columns.every(({ type, minimumDays }) => type !== 'timestamp' || minimumDays === 0))
    return { expression: roundedTime(time.expression, digits), type: INSTANT };
  context.warnings.push(
    noteOf(
      'time-not-rounded',
      `The cast to timestamp(${digits}) does not round, because the catalogue hides the time of day.`,
    ),
  );
  return time;
};

/** One of the numbers behind a type's name, as in numeric(10, 2). Undefined if it has no list. */
const typeModifier = ({ typeName }: TypeCast, index: number): number | undefined => {
  if (!typeName?.typmods) return undefined;
  const modifier = typeName.typmods[index];
  const ival = as('A_Const', modifier)?.ival;
  if (modifier && !ival) {
    meetsFault('ignoredCasts');
    throw new Refusal('SqlUnsupported', 'Write a plain number here, as in numeric(10, 2).', modifier);
  }
  // The parser leaves out a number that is zero.
  return ival?.ival ?? 0;
};

const castNumber = (value: Value, type: SqlType, cast: TypeCast, scope: Scope): Value => {
  const { expression, unit } = value;
  if (isWhole(type) && !isWhole(value.type)) return { expression: rounded(value, scope), type, unit };
  const digits = typeModifier(cast, 1);
  if (type !== 'numeric' || digits === undefined || digits > MAX_DIGITS) return { ...value, type };
  if (digits < -MAX_DIGITS) {
    meetsFault('ignoredCasts');
    throw new Refusal('SqlUnsupported', 'A cast rounds to billions at most. Divide, round and multiply.', cast);
  }
  return { expression: toDigits('round', expression, digits), type, unit };
};

const castTimestamp = (time: Value, type: SqlType, cast: TypeCast, scope: Scope): Value => {
  if (type === 'date') return dated(time);
  const digits = typeModifier(cast, 0) ?? TIMESTAMP_DIGITS;
  return { ...withDigits(time, digits, scope), hasZone: type === 'timestamptz' };
};

export const translateCast = (node: Node, cast: TypeCast, scope: Scope): Value => {
  const value = translate(cast.arg!, scope);
  if (cast.typeName?.arrayBounds) return evaluate(node, scope);
  const name = lastName(cast.typeName?.names);
  if (name === 'varchar' && isOpenValue(value, scope)) {
    const length = typeModifier(cast, 0);
    return length === undefined ? value : textPart(value.expression, 1, length)!;
  }
  const type = CAST_TYPES.get(name);
  if (!type) return evaluate(node, scope);
  if (isNumber(type) && isOpenValue(value, scope))
    return castNumber(freeTextAsNumber(value, type, scope), type, cast, scope);
  if (isNumber(type) && isNumber(value.type)) return castNumber(value, type, cast, scope);
  if (isDay(type) && value.type === INSTANT) return castTimestamp(value, type, cast, scope);
  if (type === value.type || (isDay(type) && isDay(value.type))) return { ...value, type, hasZone: false };
  return value.type === 'text' ? castListedText(node, cast, value, type, scope) : evaluate(node, scope);
};
