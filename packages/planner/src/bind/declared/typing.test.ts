import { expect, test } from 'vitest';
import { as, targetsOf, walk } from '../../postgres/syntax-tree.ts';
import { postgres } from '../../testing/few-rows.ts';
import { resultType, type Typed, type Typing } from './typing.ts';

const TYPES: Readonly<Record<string, Omit<Typed, 'name'>>> = {
  i: { sqlType: 'integer' },
  d: { sqlType: 'numeric' },
  r: { sqlType: 'real' },
  e: { sqlType: 'enum' },
  c: { collation: 'de' },
  z: { timeZone: 'UTC' },
};
const typeOf = (text: string) => {
  const node = targetsOf(as('SelectStmt', postgres.parse(`SELECT ${text}`)[0]!.stmt)!)[0]!.val!;
  const typing: Typing = {
    postgres,
    types: new WeakMap(),
    warnings: [],
    timeZone: 'UTC',
    mayListOffsets: true,
    divides: false,
  };
  for (const part of walk(node)) {
    const name = as('String', as('ColumnRef', part)?.fields?.[0])?.sval ?? '';
    if (TYPES[name]) typing.types.set(part as typeof node, { name, ...TYPES[name] });
  }
  const type = resultType(node, typing);
  return type?.sqlType ?? type?.collation ?? type?.timeZone;
};

test.each([
  ['integer', 'i + 1; -i; abs(i); coalesce(i, NULL)'],
  ['numeric', 'i * d; d / big; least(i, d)'],
  ['float8', 'd + r; avg(r)'],
  ['real', 'max(r)'],
  ['enum', "lag(e, i); first_value(e); nullif(e, 'a'); CASE WHEN c THEN NULL ELSE e END"],
  ['de', "c || 'a'; c::varchar; substr(c, 1); rtrim(c)"],
  ['UTC', "z + '1 day'; z - interval '1 day'; date_trunc('day', z); z::timestamptz"],
  [
    undefined,
    "i + big; i + 0.5; sum(i); avg(d); i > 1; lag(big, i); e::text; length(c); z::date; z - z; z - day; z - '2024-01-01'; z - date '2024-01-01'",
  ],
])('%s is the declared type of %s', (type, texts) => {
  for (const text of texts.split('; ')) expect(typeOf(text), text).toBe(type);
});
