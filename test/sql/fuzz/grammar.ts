/**
 * The productions of each type of expression. In a production,
 * - `{integer}` is any expression of that type;
 * - `{a|b}` is one of these words;
 * - `{fraction:...}` marks a part to which that documented difference applies (differences.ts).
 */
import type { Type } from './world.ts';

const COMPARED = '{=|<>|<|<=|>|>=}';
const PATTERN = "{'E%'|'%1'|'%es%'|'_1%'|'%'|''|'%\\%\\_'|'k_ln'|'高%'|'e11'|'% %'|'%a_'|'né%'|'_'|'_x'}";
const PERIOD = "{'day'|'week'|'month'|'quarter'|'year'}";
const DAY_FIELD = '{year|month|day|dow|isodow|doy|week|quarter|isoyear}';

/** The forms that every type has. */
const choices = (type: Type): string[] => [
  `CASE WHEN {boolean} THEN {${type}} ELSE {${type}} END`,
  `CASE WHEN {boolean} THEN {${type}} END`,
  `CASE WHEN {boolean} THEN {${type}} WHEN {boolean} THEN {${type}} ELSE {${type}} END`,
  `CASE {small} WHEN {0|1} THEN {${type}} WHEN {3|10} THEN {${type}} END`,
  `coalesce({${type}}, {${type}})`,
  `nullif({${type}}, {${type}})`,
  `{least|greatest}({${type}}, {${type}})`,
];

const tests = (left: Type, right = left): string[] => [
  `({${left}} ${COMPARED} {${right}})`,
  `({${left}} ${COMPARED} {${right}})`,
  `({${left}} IS {NULL|NOT NULL})`,
  `({${left}} IS {DISTINCT|NOT DISTINCT} FROM {${right}})`,
  `({${left}} {BETWEEN|NOT BETWEEN|BETWEEN SYMMETRIC} {${right}} AND {${right}})`,
  `({${left}} {IN|NOT IN} ({${right}}, {${right}}))`,
];

const BOOLEAN = [
  ...Array.from({ length: 12 }, () => '({boolean} {AND|OR} {boolean})'),
  ...Array.from({ length: 4 }, () => '(NOT {boolean})'),
  ...(['integer', 'small', 'decimal', 'text', 'label', 'date', 'timestamp', 'interval'] as const).flatMap((type) =>
    tests(type),
  ),
  ...tests('integer', 'decimal'),
  ...tests('date', 'timestamp'),
  ...tests('timestamp', 'date'),
  ...tests('boolean'),
  ...choices('boolean'),
  '({boolean} IS {TRUE|FALSE|NOT TRUE|NOT FALSE|UNKNOWN|NOT UNKNOWN})',
  '({boolean} IS {TRUE|FALSE|NOT TRUE|NOT FALSE|UNKNOWN|NOT UNKNOWN})',
  `({text} {LIKE|NOT LIKE|ILIKE|NOT ILIKE} ${PATTERN})`,
  `({text} {LIKE|NOT LIKE|ILIKE|NOT ILIKE} ${PATTERN})`,
  "({label} {LIKE|NOT LIKE|ILIKE} {'%p%'|'%e%'|'_'|'%'|'g%'})",
  `({text} {LIKE|NOT LIKE|ILIKE} {ANY|ALL} (ARRAY[${PATTERN}, ${PATTERN}]))`,
  "({text} LIKE {'50!%%'|'E%'} ESCAPE '!')",
  "({label} {~|!~|~*|SIMILAR TO} {'^g'|'[0-9]+'|'p+'|'%e%'})",
  "starts_with({text}, {'E1'|''|'50%'|'né'})",
  '({integer} {= ANY|<> ALL|< ANY|= ALL} (ARRAY[{integer}, {0|1|NULL}]))',
  "({integer} {= ANY|<> ALL} ({'{1,2}'|'{}'|'{3,NULL}'|NULL::int[]}))",
  "({label} {= ANY|<> ALL} (ARRAY['app', 'west', 'F', {'gold'|NULL}]))",
  '(({integer}, {boolean}) {=|<>|<|IS DISTINCT FROM} ({integer}, {boolean}))',
  '(({integer}, {date}) {IN|NOT IN} ((1, {date}), ({integer}, {date})))',
  '(({integer}, {text}) IS {NULL|NOT NULL})',
  '({small})::int::boolean',
];

const SMALL = [
  ...choices('small'),
  '({boolean})::int',
  '({boolean})::int',
  '({small} {+|-} {small})',
  '({small} * {-1|2})',
  '({integer} % {2|3|-4})',
  'least(greatest({integer}, {-2|0}), {1|4})',
  'sign({integer})::int',
  'width_bucket({decimal}, {0|-1}, {3|10}, {2|3|4})',
  'width_bucket({integer}, {0|0|0|-7|10}, {5|4}, 3)',
  'width_bucket({decimal}, ARRAY[0, 1, 2.5])',
  'extract({month|dow|isodow|quarter} FROM {date})',
  'extract({hour|minute|month} FROM {timestamp})',
  'length({label})',
  "position({'e'|'p'} IN {label})",
  '(ARRAY[10, NULL, 0])[{small}]',
  'num_nulls({small}, {boolean})',
];

const INTEGER = [
  ...choices('integer'),
  '({integer} {+|-} {integer})',
  '({integer} {+|-} {integer})',
  '{fraction:({integer} * {integer})}',
  '{fraction:({integer} / {divisor:{integer}})}',
  '({integer} % {divisor:{integer}})',
  'mod({integer}, {2|-3})',
  '{div|gcd}({small}, {2|3})',
  '({small} {&|#} {1|6})',
  '(- {integer})',
  'abs({integer})',
  '({decimal})::{int|bigint|smallint}',
  'CAST({integer} AS {integer|bigint})',
  '{floor|ceil|ceiling|round|trunc}({decimal})::bigint',
  'round({integer}, -1)',
  '({date} - {date})',
  `extract(${DAY_FIELD} FROM {date})`,
  `extract(${DAY_FIELD} FROM {timestamp})`,
  "date_part({'year'|'months'|'DAY'|'week'}, {date})::int",
  'extract(minute FROM {interval})',
  'extract({day|hour} FROM {timestamp} - {timestamp})',
  'extract({year|month} FROM age({date}, {date}))',
  'extract({year|month} FROM age({timestamp}, {timestamp}))',
  'extract(year FROM age({birth:({date})::date}))',
  '{length|char_length}({text})',
];

const DECIMAL = [
  ...choices('decimal'),
  '({decimal} {+|-} {decimal})',
  '({decimal} {+|-} {integer})',
  '{fraction:({decimal} * {decimal})}',
  '{fraction:({decimal} / {divisor:{decimal}})}',
  '{fraction:({integer} / {2.0|-4.0|2.5})}',
  '({decimal} % {2|0.5|-1.5})',
  '(- {decimal})',
  '{abs|sign|floor|ceil|round|trunc}({decimal})',
  '{round|trunc}({decimal}, {1|2|0|-1})',
  '({decimal})::{numeric|numeric(12,1)|numeric(12)}',
  '({integer})::{numeric|float8|real}',
  "({numeral:coalesce({text}, '7')})::numeric",
  'extract(second FROM {timestamp})',
  '{fraction:(extract(epoch FROM {interval}) / {60|86400})}',
  '{fraction:(extract(epoch FROM {timestamp}) - 1577836800)}',
  '{fraction:power({decimal}, 2)}',
  '{fraction:({small} ^ {2|3})}',
];

/** These flow only into sums and outputs, where an error in the last digit stays small. */
const APPROXIMATE = [
  '{ln|log|log10}({positive:{decimal}})',
  'ln({positive:{integer}})',
  'sqrt({radicand:{decimal}})',
  'log(2, {positive:({decimal})::numeric})',
  'exp(least({decimal}, 3))',
  'power(abs({decimal}), {0.5|1.5})',
  '({approximate} {+|-} {decimal})',
  '({approximate} * {2|0.5|-1})',
  '({decimal})::float8',
  'coalesce({approximate}, 0)',
  'CASE WHEN {boolean} THEN {approximate} END',
];

const textFunctions = (type: Type): string[] => [
  ...choices(type),
  `{lower|upper|trim|btrim}({${type}})`,
  `{left|right}({${type}}, {0|1|2|3|200|-1})`,
  `{substring|substr}({${type}}, {1|2|0|-1}{|, 0|, 2|, 3})`,
  `substring({${type}} FROM {2|3} FOR 2)`,
  `split_part({${type}}, {'.'|' '|'1'|'es'}, {1|2|-1})`,
  `replace({${type}}, {'1'|'es'|' '}, {''|'x'})`,
  `({${type}})::{text|varchar|varchar(2)}`,
  `({${type}} COLLATE "C")`,
];

const LABEL = [
  ...textFunctions('label'),
  '{initcap|reverse|md5|ltrim}({label})',
  "({label} || {'-'|' é'})",
  '({label} || {label})',
  "concat({label}, '/', {small})",
  "concat_ws('-', {label}, {boolean})",
  "lpad({label}, 4, '0')",
  '({small})::text',
  '({boolean})::text',
  "format('%s', {small})",
  "to_char({date}, {'Mon'|'Dy'|'YYYY-MM'|'Q'|'IYYY-IW'})",
  "to_char({timestamp}, {'YYYY'|'MM'|'HH24'})",
  "(ARRAY['a', 'b'])[{small}]",
  "CASE {label} WHEN 'app' THEN {label} WHEN 'F' THEN 'f' ELSE {label} END",
];

const DATE = [
  ...choices('date'),
  '({date} {+|-} {1|7|30|365})',
  '({date} + ({small})::int)',
  '({timestamp})::date',
  'date({timestamp})',
  `date_trunc(${PERIOD}, {date})::date`,
  `date_trunc(${PERIOD}, {timestamp})::date`,
  "({date} {+|-} interval {'1 month'|'1 year'|'2 weeks'|'1 month 1 day'})::date",
  '({today:current_date} - {0|30})',
  "({today:'today'::date} + 1)",
  '({now:current_timestamp})::date',
  'make_date(2020, extract(month FROM {date})::int, 1)',
];

const TIMESTAMP = [
  ...choices('timestamp'),
  '({timestamp} {+|-} {interval})',
  '({date} {+|-} {interval})',
  "({timestamp} {+|-} interval {'1 month'|'1 year 1 hour'|'-1 month 2 days'})",
  "({timestamp} + {small} * interval '1 month')",
  "({date} - {small} * interval '1 year')",
  `date_trunc(${PERIOD}, {date})`,
  `date_trunc(${PERIOD}, {timestamp})`,
  "date_trunc({'hour'|'minute'|'second'}, {timestamp})",
  '({date})::{timestamp|timestamptz}',
  '({now:now()} - {interval})',
  '({timestamp})::{timestamp|timestamptz|timestamp(0)}',
  "({timestamp} AT TIME ZONE {'UTC'|'Asia/Kolkata'})",
];

const INTERVAL = [
  ...choices('interval'),
  '({timestamp} - {timestamp})',
  '({timestamp} - {timestamp})',
  '({timestamp} - {date})',
  "({integer} * interval {'1 day'|'1 hour'|'90 minutes'})",
  '({interval} {+|-} {interval})',
  '({interval} {*|/} {2|4})',
  '(- {interval})',
];

export const PRODUCTIONS: Readonly<Partial<Record<Type, readonly string[]>>> = {
  boolean: BOOLEAN,
  small: SMALL,
  integer: INTEGER,
  decimal: DECIMAL,
  approximate: APPROXIMATE,
  label: LABEL,
  text: textFunctions('text'),
  date: DATE,
  timestamp: TIMESTAMP,
  interval: INTERVAL,
};

/** These take the type of their place, or else are texts. */
export const UNTYPED: Readonly<Partial<Record<Type, string>>> = {
  boolean: "'t'",
  small: "'1'",
  integer: "'2'",
  decimal: "'0.5'",
  date: "'2020-01-31'",
  timestamp: "'2020-01-31 12:30'",
  interval: "'1 day'",
};

export const CONSTANTS: Readonly<Partial<Record<Type, readonly string[]>>> = {
  boolean: ['true', 'false', 'true', "'no'::boolean", 'NULL::boolean'],
  small: ['0', '1', '2', '3', '(-1)', '10', 'NULL::int'],
  integer: ['0', '1', '2', '3', '(-7)', '10', '45', '5::bigint', 'NULL::bigint'],
  decimal: ['0.5', '2.5', '(-0.125)', '3.0', '41.007', '1e1', '1.5::float8', 'NULL::numeric'],
  approximate: ['0.5', 'pi()'],
  label: ["'app'", "'west'", "'F'", "'gold'", "'yes'", "'élan'", "''", "'app'::text", 'NULL::text'],
  text: ["'E11'", "'west'", "'e11'", "''", "'高血圧'", "'o''c'", "'12'", "'Köln'::text", 'NULL::text'],
  date: ["DATE '2020-02-29'", "DATE '2019-12-31'", "'2020-01-01'::date", 'NULL::date'],
  timestamp: [
    "TIMESTAMP '2020-02-29 00:00'",
    "TIMESTAMP '2020-01-31 12:30'",
    "TIMESTAMPTZ '2020-01-01 01:00+01'",
    "'2019-12-31 23:59:59.999999'::timestamp",
    'NULL::timestamp',
  ],
  interval: ["interval '1 day'", "interval '36 hours'", "interval '-30 days'", "interval '0.5 s'", 'NULL::interval'],
};

/** The forms of a test of a column against its own values, which stand in `{value}`. */
export const COLUMN_TESTS = [
  `({column} ${COMPARED} {value})`,
  `({column} ${COMPARED} {value})`,
  `({value} ${COMPARED} {column})`,
  '({column} {=|<>} {value})',
  '({column} {IN|NOT IN} ({value}, {value}{|||, NULL}))',
  '({column} {BETWEEN|NOT BETWEEN} {value} AND {value})',
  '({column} IS {DISTINCT|NOT DISTINCT} FROM {value})',
  '({column} IS {NULL|NOT NULL})',
];

/** Further tests of a column that has a database's type. */
export const DECLARED_TESTS = [
  "({column} {LIKE|NOT LIKE|ILIKE} {'a%'|'A'|'A__'|'%c'|'B_ '})",
  "({column}::text {=|<|>} {'A'|'ann'|'low'|'A  '})",
  '({least|greatest|coalesce|nullif}({column}, {value}) = {value})',
  '(length({column}) > 1)',
  "(concat({column}, '!') = {'A  !'|'A!'|'low!'})",
  '(CASE {column} WHEN {value} THEN true ELSE false END)',
];
