/**
 * Reduces a plan's expressions to terms of its normal form (`normal-form.ts`). For example, `x > 5`
 * and `5 < x` give the same term. If `x` is a parameter of the approval, a hole stands in the place
 * of the 5, so `x > 7` has that digest too.
 *
 * The reducer also records whether a condition selects rows (`x = 5`) or excludes them
 * (`NOT x = 5`), in a term's `selecting`. `template.ts` uses this to keep an approved exclusion
 * from being changed through a parameter.
 */
import { MIRRORED, type Constant, type Expression } from '../../sql/plan-expressions.ts';
import { isTime } from '../../sql/types.ts';
import { byText, sorted, termOf, type Term } from './term.ts';

export type IsParameter = (column: string) => boolean;
type FunctionCall = Extract<Expression, { args: unknown }>;

/** A relation in normal form: where its rows come from, its filters, and its columns by name. */
export interface Rows {
  readonly source: Term;
  readonly conditions: readonly Term[];
  readonly columns: ReadonlyMap<string, Term>;
}

/** Stands for a column or a relation that a malformed plan names but does not have. */
export const MISSING = termOf('missing');

const COMPARISONS: ReadonlySet<string> = new Set(['eq', 'ne', 'lt', 'le', 'gt', 'ge']);
const COMMUTATIVE: ReadonlySet<string> = new Set(['or', 'eq', 'ne', 'same', 'add', 'multiply']);

export const columnOf = ({ columns }: Rows, name: string): Term => columns.get(name) ?? MISSING;
export const conjuncts = (condition: Term): readonly Term[] => condition.all ?? [condition];

const isInequality = (op: string): boolean => op in MIRRORED;

/**
 * Whether a branch of a CASE hides the rows that it matches. It does if its result is NULL, false
 * or 0, or is any constant while the CASE's last result is computed.
 */
const hidesRows = (result: Expression | undefined, lastResult: Expression | undefined): boolean => {
  if (result?.op !== 'constant') return false;
  return [null, false, '0'].includes(result.value) || lastResult?.op !== 'constant';
};

/** NOT BETWEEN can be written as x < 1 OR x > 2: two inequalities with the same left side. */
const isNotBetween = (alternatives: readonly Expression[]): boolean => {
  const leftSides: string[] = [];
  for (const alternative of alternatives)
    if (isInequality(alternative.op) && 'args' in alternative) leftSides.push(JSON.stringify(alternative.args[0]));
  return new Set(leftSides).size < leftSides.length;
};

/** Whether a condition in argument `i` takes rows away, as in NOT x, x = 0 or THEN 'hidden'. */
const excludesBy = ({ op, args }: FunctionCall, i: number): boolean => {
  // The arguments of a CASE are conditions and their results in turn.
  if (op === 'case' && i % 2 === 0) return hidesRows(args[i + 1], args.at(-1));
  if (isInequality(op)) {
    const smallerSide = op === 'lt' || op === 'le' ? 0 : 1;
    return i === smallerSide;
  }
  if (op === 'or') return isNotBetween(args);
  return ['not', 'isNull', 'eq', 'same'].includes(op);
};

/** Writes a > b as b < a, and sorts the operands of a commutative function. */
const canonicalCall = (call: FunctionCall, operands: readonly Term[]): Term => {
  const { op } = call;
  if (op === 'gt' || op === 'ge') return termOf({ ...call, op: MIRRORED[op], args: operands.toReversed() });
  return termOf({ ...call, args: COMMUTATIVE.has(op) ? sorted(operands) : operands });
};

export class ValueReducer {
  /** The columns that each comparison reads, in all expressions so far. */
  readonly compared: (readonly string[])[] = [];
  readonly #isParameter: IsParameter;

  constructor(isParameter: IsParameter) {
    this.#isParameter = isParameter;
  }

  /** Returns an expression's term. `isExcluding` is set within a condition that takes rows away. */
  reduce(expression: Expression, rows: Rows, isExcluding = false): Term {
    if (expression.op === 'column') return columnOf(rows, expression.name);
    if (expression.op === 'constant') return termOf(expression);
    if ('args' in expression) return this.#reduceCall(expression, rows, isExcluding);
    const value = this.reduce(expression.value, rows, isExcluding);
    if (expression.op !== 'in') return termOf({ ...expression, value });
    const list = expression.list.toSorted(byText);
    return termOf({ ...expression, value, list: this.#hole(value, 'in', list) ?? list });
  }

  /** Describes an aggregate, a window's function or key, or a contribution, without its name. */
  describe(node: { readonly value?: Expression; readonly filter?: Expression }, rows: Rows): object {
    const { value, filter } = node;
    return {
      ...node,
      name: undefined,
      value: value && this.reduce(value, rows),
      filter: filter && this.reduce(filter, rows),
    };
  }

  #reduceCall(call: FunctionCall, rows: Rows, isExcluding: boolean): Term {
    const { op, args } = call;
    const excluding = args.map((_, i) => excludesBy(call, i));
    const values = args.map((argument, i) => this.reduce(argument, rows, isExcluding || excluding[i]));
    if (op === 'and') {
      const all = sorted(values.flatMap(conjuncts));
      return termOf(op, all).with({ all });
    }

    const operands = COMPARISONS.has(op) ? this.#withHoles(call, values, isExcluding) : values;
    const term = canonicalCall(call, operands);
    if (COMPARISONS.has(op)) this.compared.push(term.reads);

    // A many-to-many left join keeps its rows, matched or not, by an OR over its `paired` marker.
    // Such a condition selects nothing.
    const keepsAllRows = op === 'or' && values.flatMap(conjuncts).some(({ isPaired }) => isPaired);
    if (keepsAllRows) return term.with({ selecting: [] });
    const selecting = operands.filter((operand, i) => {
      const isHole = operand.comparison !== undefined;
      return isHole ? op !== 'ne' : !excluding[i];
    });
    return term.with({ selecting });
  }

  /** Returns a comparison's two sides, with a hole for a constant that faces a parameter. */
  #withHoles({ op, args }: FunctionCall, sides: readonly Term[], isExcluding: boolean): Term[] {
    return sides.map((side, i) => {
      const argument = args[i];
      const otherSide = sides[1 - i];
      if (argument?.op !== 'constant' || !otherSide) return side;
      const opWithColumnFirst = i === 0 ? (MIRRORED[op] ?? op) : op;
      const hole = this.#hole(otherSide, opWithColumnFirst, [argument.value]);
      if (!hole) return side;
      return hole.with({ isPeriod: isInequality(op) && isTime(argument.type) && !isExcluding });
    });
  }

  /** Returns a hole for `constants` if the term is a parameter's column, or else undefined. */
  #hole({ column }: Term, op: string, constants: readonly Constant[]): Term | undefined {
    if (column === undefined || !this.#isParameter(column)) return undefined;
    this.compared.push([column]);
    return termOf().with({ id: 'parameter', comparison: { column, op, constants } });
  }
}
