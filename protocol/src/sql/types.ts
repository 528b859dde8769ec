/** The type rules of a plan's functions, which the checker and the compiler share. */
import { TEXT_RESULT_TYPES } from './free-text.ts';
import type { ColumnType, FunctionName, ValueType } from './plan-expressions.ts';

type Types = readonly ColumnType[];

export const isNumber = (type: ColumnType | undefined): boolean => type === 'integer' || type === 'decimal';
export const isTime = (type: ColumnType | undefined): boolean => type === 'date' || type === 'timestamp';

/** The type to which all of these convert, if there is one. */
export const commonType = (types: Types): ValueType | undefined => {
  const [first] = types;
  if (first === undefined || first === 'key') return undefined;
  if (types.every((type) => type === first)) return first;
  return types.every(isNumber) ? 'decimal' : undefined;
};

const are = (types: Types, ...wanted: Types): boolean =>
  types.length === wanted.length && types.every((type, i) => type === wanted[i]);
const numbers = (types: Types, count: number): ValueType | undefined =>
  types.length === count && types.every(isNumber) ? commonType(types) : undefined;
const when = (holds: boolean, type: ValueType): ValueType | undefined => (holds ? type : undefined);

/** Splits the arguments of `case`. The last result is that of ELSE. */
export const caseParts = <T>(args: readonly T[]): { readonly conditions: T[]; readonly results: T[] } => ({
  conditions: args.filter((_, i) => i % 2 === 0 && i < args.length - 1),
  results: args.filter((_, i) => i % 2 === 1 || i === args.length - 1),
});

const logical = (types: Types) => when(types.length >= 2 && commonType(types) === 'boolean', 'boolean');
const comparison = (types: Types) => when(types.length === 2 && commonType(types) !== undefined, 'boolean');
const unary = (types: Types) => numbers(types, 1);
const binary = (types: Types) => numbers(types, 2);
const real = (count: number) => (types: Types) => numbers(types, count) && 'decimal';
const age = (types: Types) => when(are(types, 'date', 'date'), 'integer');
const moved = (types: Types) => (['date', 'timestamp'] as const).find((type) => are(types, type, 'integer'));
const rounding = (types: Types) => unary(types) && 'integer';

const RESULT_TYPES: Readonly<Record<FunctionName, (types: Types) => ValueType | undefined>> = {
  and: logical,
  or: logical,
  not: (types) => when(are(types, 'boolean'), 'boolean'),
  isNull: (types) => when(types.length === 1, 'boolean'),
  eq: comparison,
  ne: comparison,
  lt: comparison,
  le: comparison,
  gt: comparison,
  ge: comparison,
  same: comparison,
  add: (types) => binary(types) ?? moved(types) ?? when(are(types, 'integer', 'date'), 'date'),
  subtract: (types) =>
    binary(types) ??
    moved(types) ??
    when(are(types, 'date', 'date') || are(types, 'timestamp', 'timestamp'), 'integer'),
  multiply: binary,
  divide: binary,
  modulo: binary,
  negate: unary,
  abs: unary,
  toDecimal: (types) => unary(types) && 'decimal',
  round: rounding,
  floor: rounding,
  ceil: rounding,
  trunc: rounding,
  toTimestamp: (types) => when(are(types, 'date'), 'timestamp'),
  toDate: (types) => when(are(types, 'timestamp'), 'date'),
  timeOfDay: (types) => when(are(types, 'timestamp'), 'integer'),
  addMonths: moved,
  monthsBetween: age,
  yearsBetween: age,
  exp: real(1),
  ln: real(1),
  log: real(2),
  sqrt: real(1),
  power: real(2),
  ...TEXT_RESULT_TYPES,
  least: commonType,
  greatest: commonType,
  coalesce: commonType,
  case: (types) => {
    const { conditions, results } = caseParts(types);
    return types.length % 2 === 1 && commonType(conditions) === 'boolean' ? commonType(results) : undefined;
  },
};

/** Undefined if the function does not take such arguments. */
export const resultType = (name: FunctionName, types: Types): ValueType | undefined => RESULT_TYPES[name](types);
