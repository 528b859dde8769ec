/** Turns the conditions of `spec.query` and `spec.compute` into the operators of a SQL plan. */
import type { PlanPredicate, PlanWhere } from '@scs/protocol/plan';
import type { ColumnSource, Constant, Expression, FunctionName, Relation, ValueType } from '@scs/protocol/sql';
import type { PersonPart } from './relations.ts';

export const constant = (type: ValueType, value: Constant): Expression => ({ op: 'constant', type, value });
export const integer = (value: number): Expression => constant('integer', String(value));
/** A date constant. The year 0000 becomes 0001-01-01, since both are before every record. */
export const date = (day: string): Expression => constant('date', day < '0001' ? '0001-01-01' : day);
export const column = (name: string): Expression => ({ op: 'column', name });
export const call = (op: FunctionName, ...args: readonly Expression[]): Expression => ({ op, args });

export class Lowering {
  readonly #sources = new Map<string, ColumnSource>();
  readonly #listed = new Map<string, Set<string>>();
  /** The relations after the scan, which is relation 0 and has every column that was asked for. */
  readonly #relations: Relation[] = [];

  source(name: string, derivation: ColumnSource['derivation'], hashKey?: string): Expression {
    this.#sources.set(name, { name, derivation, ...(hashKey !== undefined && { hashKey }) });
    return column(name);
  }

  number(from: string): Expression {
    return this.source(`number ${from}`, { kind: 'aggregate', from, unit: 'number' });
  }

  day(from: string): Expression {
    return this.source(`day ${from}`, { kind: 'aggregate', from, unit: 'day' });
  }

  /** The column as text. It has all values that any condition lists, and is NULL for the others. */
  text(from: string, values: readonly string[]): Expression {
    const listed = this.#listed.get(from) ?? new Set();
    for (const value of values) listed.add(value);
    this.#listed.set(from, listed);
    return this.source(`text ${from}`, { kind: 'values', from, values: [...listed] });
  }

  #predicate(predicate: PlanPredicate): Expression {
    const from = predicate.column;
    switch (predicate.op) {
      case 'in':
      case 'notIn': {
        const isListed: Expression = { op: 'in', value: this.text(from, predicate.values), list: predicate.values };
        return predicate.op === 'in' ? isListed : call('not', call('coalesce', isListed, constant('boolean', false)));
      }
      case 'days':
        return call(
          'and',
          call('ge', this.day(from), date(predicate.from)),
          call('lt', this.day(from), date(predicate.until)),
        );
      case 'range': {
        const { atLeast, below } = predicate;
        const value = this.number(from);
        const bounds = [
          ...(atLeast === undefined ? [] : [call('ge', value, integer(atLeast))]),
          ...(below === undefined ? [] : [call('lt', value, integer(below))]),
        ];
        return call('and', call('not', call('isNull', value)), ...bounds);
      }
      case 'hash': {
        const { key, groups } = predicate;
        return {
          op: 'in',
          value: this.source(`hash ${key} ${groups} ${from}`, { kind: 'hash', from, groups }, key),
          list: predicate.in.map(String),
        };
      }
    }
  }

  condition(where: PlanWhere): Expression {
    return call('and', ...where.map((anyOf) => call('or', ...anyOf.map((predicate) => this.#predicate(predicate)))));
  }

  /** Returns the relation's index. */
  add(relation: Relation): number {
    return this.#relations.push(relation);
  }

  /** The records that satisfy `where`. */
  matching(where: PlanWhere): number {
    return this.add({ op: 'filter', input: 0, where: this.condition(where) });
  }

  get part(): PersonPart {
    return {
      sources: [...this.#sources.values()],
      relations: [{ op: 'scan', columns: [...this.#sources.keys()] }, ...this.#relations],
    };
  }
}
