/**
 * Casts a text of which only some values fit, as in a long table of laboratory results. No value
 * may fail a Task, so the others give NULL, and a warning says so.
 */
import type { Node, TypeCast } from 'libpg-query';
import { noteOf, quoteLiteral } from '@scs/protocol/core';
import { columnNode } from '../postgres/syntax-tree.ts';
import { valuesOf } from '../algebra/facts.ts';
import { call, constantIn, isWhole, onlyIf, type SqlType, type Value } from '../algebra/value.ts';
import { aboutColumn, warnAndNote, type Scope } from '../bind/scope.ts';
import { Refusal } from '../refusal.ts';
import { evaluate, evaluateSql } from './evaluate.ts';

const SHOWN_VALUES = 3;

export const freeTextAsNumber = ({ expression, source }: Value, type: SqlType, { context }: Scope): Value => {
  const number = call('toNumber', expression);
  warnAndNote(
    context,
    noteOf(
      'cast-gives-null',
      `${source?.name ?? 'A cast value'} is free text. Its cast gives NULL for each value that is no ${isWhole(type) ? 'whole ' : ''}number, such as '<5' or '1,5'.`,
      aboutColumn(source),
    ),
  );
  if (!isWhole(type)) return { expression: number, type };
  const whole = call('trunc', number);
  return onlyIf(call('eq', whole, number), { expression: whole, type });
};

/** Asks PostgreSQL which of the texts don't have the syntax of the type. */
const malformedAmong = (texts: readonly string[], type: SqlType, { context }: Scope, at: Node): Set<string> => {
  // A number that is too large stays a refusal, because a wider type would read it.
  const isMalformed = `(pg_input_error_info(v, '${type}')).message LIKE 'invalid input syntax%'`;
  const rows = `v FROM json_array_elements_text($1) v WHERE ${isMalformed}`;
  const malformed = evaluateSql(rows, context.postgres, at, [JSON.stringify(texts)]);
  return new Set(malformed.map(({ expression }) => String(constantIn(expression))));
};

const warnOfMalformed = (
  { source }: Value,
  malformed: ReadonlySet<string>,
  type: SqlType,
  { context }: Scope,
): void => {
  const shown = [...malformed].slice(0, SHOWN_VALUES).map(quoteLiteral).join(', ');
  const more = malformed.size > SHOWN_VALUES ? ` and ${malformed.size - SHOWN_VALUES} more` : '';
  const message = `The cast of ${source?.name ?? 'a text'} to ${type} gives NULL for ${shown}${more}.`;
  warnAndNote(context, noteOf('cast-gives-null', message, aboutColumn(source)));
};

/**
 * Casts a text with listed values, of which malformed ones give NULL. Throws Refusal if all are.
 */
export const castListedText = (node: Node, cast: TypeCast, text: Value, type: SqlType, scope: Scope): Value => {
  try {
    return evaluate(node, scope);
  } catch (error) {
    if (!(error instanceof Refusal) || !error.message.includes('invalid input syntax')) throw error;
    const values = (valuesOf(text.expression, scope.relation.facts).points ?? []).map(String);
    const malformed = malformedAmong(values, type, scope, node);
    const fit = values.filter((value) => !malformed.has(value));
    if (fit.length === 0) throw error;
    warnOfMalformed(text, malformed, type, scope);
    // Cast again, after a lookup that keeps the values that fit and turns the others into NULL.
    const kept: Value = {
      type: 'text',
      expression: { op: 'lookup', value: text.expression, from: fit, to: fit, type: 'text' },
    };
    return evaluate({ TypeCast: { ...cast, arg: columnNode('kept') } }, { ...scope, computed: () => kept });
  }
};
