/**
 * Writes the SQL of a parsed expression. It knows only functions whose result follows from their
 * arguments, so no clock, setting, time zone or file can change a value.
 *
 * Every cell of CSV is text, while Parquet and databases have types. Each argument is therefore
 * converted to the kind that its place needs, so one expression serves all formats.
 */
import { quoteLiteral } from '@scs/protocol/core';
import { hasFractions, isInteger, isTime } from '../../fields.ts';
import type { Expression } from './syntax.ts';

type Kind = 'text' | 'number' | 'time' | 'interval' | 'other';
export interface Term {
  readonly sql: string;
  readonly kind: Kind;
  readonly constant?: string | undefined;
  /**
   * The SQL to use where a text stands for a number or a time, which have other missing values and
   * may have a decimal comma.
   */
  readonly spelledAs?: Partial<Record<Kind, string>>;
}
/** Its message continues the sentence "computed column x: ...". */
export class Untranslatable extends Error {}

export const kindOf = (type: string): Kind => {
  if (type === 'VARCHAR') return 'text';
  if (type === 'INTERVAL') return 'interval';
  if (isTime(type)) return 'time';
  return isInteger(type) || hasFractions(type) ? 'number' : 'other';
};

const MAX_WIDTH = 256;
/** `division` writes its divisor twice, so each nested division can double the SQL's length. */
const MAX_SQL_LENGTH = 100_000;

/** A number loses the trailing zeros of its fraction: 1.50 becomes 1.5, and 17.0 becomes 17. */
const asText = ({ sql, kind }: Term): string =>
  kind === 'number' ? `regexp_replace(${sql}::VARCHAR, '(\\.[0-9]*[1-9])0+$|\\.0+$', '\\1')` : `${sql}::VARCHAR`;
const spellingFor = (term: Term, type: string): string => term.spelledAs?.[kindOf(type)] ?? term.sql;
const parsedAs =
  (type: string) =>
  (term: Term): string =>
    term.kind === 'text' ? `${spellingFor(term, type)}::${type}` : term.sql;

/** Builds the SQL of an argument, for each kind of parameter. */
const CONVERT = {
  text: asText,
  number: parsedAs('DOUBLE'),
  time: parsedAs('TIMESTAMP'),
  whole: (term: Term) => `${spellingFor(term, 'INTEGER')}::INTEGER`,
  any: ({ sql }: Term) => sql,
  width: ({ sql, constant }: Term) => {
    if (Number(constant) <= MAX_WIDTH) return sql;
    throw new Untranslatable(`a width is a number up to ${MAX_WIDTH}`);
  },
  // An instant would be printed and cut in the time zone of the machine.
  format: ({ sql, constant }: Term) => {
    if (constant !== undefined && !/%-?[zZ]/.test(constant)) return sql;
    throw new Untranslatable("a format is a fixed text without %z or %Z; the attribute's dateFormat reads offsets");
  },
};
type Parameter = keyof typeof CONVERT;

/** The allowed functions, with the kinds of their result and parameters. The last one repeats. */
const SIGNATURES: readonly (readonly [names: string, result: Kind, ...Parameter[]])[] = [
  ['abs ceil ceiling floor sign sqrt exp ln log10 pow power', 'number', 'number'],
  ['round trunc', 'number', 'number', 'whole'],
  ['lower upper trim ltrim rtrim replace translate concat concat_ws', 'text', 'text'],
  ['regexp_replace strip_accents md5 sha256', 'text', 'text'],
  ['left right substr substring', 'text', 'text', 'whole'],
  ['split_part regexp_extract', 'text', 'text', 'text', 'whole'],
  ['lpad rpad', 'text', 'text', 'width', 'text'],
  ['length strpos position', 'number', 'text'],
  ['starts_with ends_with contains regexp_matches regexp_full_match', 'other', 'text'],
  ['strptime try_strptime', 'time', 'text', 'format'],
  ['strftime', 'text', 'time', 'format'],
  ['make_date', 'time', 'whole'],
  ['date_trunc', 'time', 'text', 'time'],
  ['date_part date_diff date_sub', 'number', 'text', 'time'],
  ['year month day', 'number', 'time'],
  ['to_years to_months to_weeks to_days to_hours to_minutes', 'interval', 'whole'],
  ['to_seconds to_milliseconds', 'interval', 'number'],
];

type Translation = (args: readonly Term[]) => Term;

const commonKind = (terms: readonly Term[]): 'time' | 'number' | 'text' | undefined =>
  (['time', 'number', 'text'] as const).find((kind) => terms.some((term) => term.kind === kind));
const toCommonKind = (terms: readonly Term[]): Term[] => {
  const kind = commonKind(terms);
  return terms.map((term) => ({ sql: CONVERT[kind ?? 'any'](term), kind: kind ?? term.kind }));
};
/**
 * Converts terms for ordering. It refuses texts unless one is a constant word: as texts, 9 comes
 * after 10, and 02-JAN-24 before 2023-07-01.
 */
const forOrdering = (terms: readonly Term[]): Term[] => {
  if (commonKind(terms) !== 'text' || terms.some(({ constant = '' }) => /^\p{L}/u.test(constant)))
    return toCommonKind(terms);
  throw new Untranslatable('it would order numbers or dates as texts; cast one side, as in x::date or x::numeric');
};
/** Converts terms for equality. Long codes are compared as text, since doubles would merge them. */
const forEquality = (terms: readonly Term[]): Term[] =>
  terms.some(({ kind, constant = '' }) => kind === 'number' && /^\d{16,}$/.test(constant))
    ? terms.map((term) => ({ sql: asText(term), kind: 'text' }))
    : toCommonKind(terms);

const joined = (terms: readonly Term[], between = ', '): string => terms.map(({ sql }) => sql).join(between);
const condition = (sql: string): Term => ({ sql: `(${sql})`, kind: 'other' });
const comparison =
  (operator: string, convert: typeof toCommonKind): Translation =>
  (args) =>
    condition(joined(convert(args), ` ${operator} `));
const membership =
  (operator: string): Translation =>
  (args) => {
    const terms = forEquality(args);
    return condition(`${terms[0]?.sql} ${operator} (${joined(terms.slice(1))})`);
  };
const infix =
  (operator: string, parameter: Parameter, kind: Kind = 'other'): Translation =>
  (args) => {
    const operation = args.map(CONVERT[parameter]).join(` ${operator} `);
    return { sql: `(${operation})`, kind };
  };
const choice =
  (name: string, convert: typeof toCommonKind): Translation =>
  (args) => ({ sql: `${name}(${joined(convert(args))})`, kind: commonKind(args) ?? 'other' });
const hasKind = (args: readonly Term[], kind: Kind): boolean => args.some((term) => term.kind === kind);

const timeOrDaysSql = (term: Term): string =>
  term.kind === 'text' || term.kind === 'number' ? `floor(${CONVERT.number(term)})::INTEGER` : term.sql;

/** Translates + or -. A number beside a time counts days. */
const sum =
  (operator: string): Translation =>
  (args) => {
    if (args.length === 1) return { sql: `(${operator} ${CONVERT.number(args[0]!)})`, kind: 'number' };
    if (hasKind(args, 'interval')) {
      const resultKind = commonKind(args) ? 'time' : 'interval';
      return infix(operator, 'time', resultKind)(args);
    }
    const shiftsTime = hasKind(args, 'time') && args.some(({ kind }) => kind !== 'time');
    if (!shiftsTime) return infix(operator, 'number', 'number')(args);
    const operation = args.map(timeOrDaysSql).join(` ${operator} `);
    return { sql: `(${operation})`, kind: 'time' };
  };

/** Translates / or %. DuckDB divides by zero without an error, so ln(0) is used to raise one. */
const division =
  (operator: string): Translation =>
  (args) => {
    const [dividend, divisor] = args.map(CONVERT.number);
    const quotient = `(${dividend} ${operator} ${divisor})`;
    const isNonZeroConstant = Math.abs(Number(args[1]?.constant)) > 0;
    return {
      sql: isNonZeroConstant ? quotient : `(CASE WHEN isfinite(ln(abs(${divisor}))) THEN ${quotient} END)`,
      kind: 'number',
    };
  };

/**
 * Translates CASE. The arguments are conditions and their results in turn, and then the result of
 * ELSE.
 */
const branches: Translation = (args) => {
  const results = toCommonKind(args.filter((_, i) => i % 2 === 1 || i === args.length - 1));
  const cases = results.slice(0, -1).map(({ sql }, i) => `WHEN ${args[2 * i]?.sql} THEN ${sql}`);
  return { sql: `(CASE ${cases.join(' ')} ELSE ${results.at(-1)?.sql} END)`, kind: results[0]?.kind ?? 'other' };
};

const OPERATORS: Readonly<Record<string, Translation>> = {
  '+': sum('+'),
  '-': sum('-'),
  '*': (args) => infix('*', 'number', hasKind(args, 'interval') ? 'interval' : 'number')(args),
  '/': division('/'),
  '%': division('%'),
  '^': infix('^', 'number', 'number'),
  '||': infix('||', 'text', 'text'),
  '~~': infix('LIKE', 'text'),
  '!~~': infix('NOT LIKE', 'text'),
  '~~*': infix('ILIKE', 'text'),
  '!~~*': infix('NOT ILIKE', 'text'),
  compare_equal: comparison('=', forEquality),
  compare_notequal: comparison('<>', forEquality),
  compare_distinct_from: comparison('IS DISTINCT FROM', forEquality),
  compare_not_distinct_from: comparison('IS NOT DISTINCT FROM', forEquality),
  compare_lessthan: comparison('<', forOrdering),
  compare_lessthanorequalto: comparison('<=', forOrdering),
  compare_greaterthan: comparison('>', forOrdering),
  compare_greaterthanorequalto: comparison('>=', forOrdering),
  compare_in: membership('IN'),
  compare_not_in: membership('NOT IN'),
  between: (args) => {
    const terms = forOrdering(args);
    return condition(`${terms[0]?.sql} BETWEEN ${joined(terms.slice(1), ' AND ')}`);
  },
  conjunction_and: infix('AND', 'any'),
  conjunction_or: infix('OR', 'any'),
  operator_not: (args) => condition(`NOT ${joined(args)}`),
  operator_is_null: (args) => condition(`${joined(args)} IS NULL`),
  operator_is_not_null: (args) => condition(`${joined(args)} IS NOT NULL`),
  operator_coalesce: choice('coalesce', toCommonKind),
  nullif: choice('nullif', toCommonKind),
  least: choice('least', forOrdering),
  greatest: choice('greatest', forOrdering),
  case: branches,
};

const functionCall =
  (name: string, kind: Kind, parameters: readonly Parameter[]): Translation =>
  (args) => {
    const converted = args.map((term, i) => {
      const parameter = parameters[i] ?? parameters.at(-1)!;
      return CONVERT[parameter](term);
    });
    const sql = `"${name}"(${converted.join(', ')})`;
    return { sql: name.endsWith('strptime') ? `${sql}::TIMESTAMP` : sql, kind };
  };

const FUNCTIONS = SIGNATURES.flatMap(([names, kind, ...parameters]) =>
  names.split(' ').map((name): [string, Translation] => [name, functionCall(name, kind, parameters)]),
);
export const FUNCTION_NAMES = FUNCTIONS.map(([name]) => name);
const TRANSLATIONS = new Map([...Object.entries(OPERATORS), ...FUNCTIONS]);

/** DuckDB's plain `numeric` has three places, and its `float` seven digits. */
const WIDER: Readonly<Record<string, string>> = { 'DECIMAL(18,3)': 'DECIMAL(38,10)', FLOAT: 'DOUBLE' };

/**
 * Builds the operand of a cast. A text that is cast to an integer must be a whole number. DuckDB
 * would read both 12.1 and 1_2 as 12, which could merge the ids of different people.
 */
const castInput = (term: Term, type: string): string =>
  term.kind === 'text' && isInteger(type)
    ? `regexp_extract(${spellingFor(term, type)}, '^ *([+-]?[0-9]+)(\\.0*)? *$', 1)`
    : spellingFor(term, type);

/** Translates an expression. `column` resolves a column's name. Throws Untranslatable. */
export const translate = (expression: Expression, column: (name: string) => Term): Term => {
  if (expression.node === 'column') return column(expression.name);
  if (expression.node === 'constant') {
    const { text, type } = expression;
    return { sql: text === undefined ? 'NULL' : `${quoteLiteral(text)}::${type}`, kind: kindOf(type), constant: text };
  }
  if (expression.node === 'cast') {
    const type = WIDER[expression.type] ?? expression.type;
    const term = translate(expression.of, column);
    const cast = `${expression.isLenient ? 'try_cast' : 'cast'}(${castInput(term, type)} AS ${type})`;
    return { sql: type === 'VARCHAR' ? asText(term) : cast, kind: kindOf(type) };
  }
  const translation = TRANSLATIONS.get(expression.name);
  if (!translation)
    throw new Untranslatable(`it can't use ${expression.name}; the functions are ${FUNCTION_NAMES.join(', ')}`);
  const term = translation(expression.args.map((one) => translate(one, column)));
  if (term.sql.length > MAX_SQL_LENGTH) throw new Untranslatable('it is nested too deeply');
  return term;
};
