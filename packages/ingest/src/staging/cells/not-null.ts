/** The checks of columns with `nullable: false`. They read the parsed values of a whole row. */
import { scaledNumber } from '@scs/protocol/catalogue';
import { quoteLiteral } from '@scs/protocol/core';
import type { CellProblem } from '../../fields.ts';
import { listedValues, type ImportAttribute } from '../../attributes.ts';
import type { ExpectedField } from '../columns.ts';
import { sqlType } from '../database/column-types.ts';
import { deletedSql } from './inputs.ts';

interface RowCheck extends CellProblem {
  readonly field: ExpectedField;
  readonly wrong: string;
}

/** A value of the catalogue, as a Vault stores it. */
export const storedSql =
  ({ type, places }: ImportAttribute) =>
  (value: string): string =>
    type === 'string' ? quoteLiteral(value) : String(scaledNumber(value, places));

/** The listed values in lower case, without those that are listed in several cases. Any case of these is mapped. */
const caselessValues = (attribute: ImportAttribute, list: readonly string[]): string[] => {
  const byLowerCase = Map.groupBy(listedValues(attribute), (value) => value.toLowerCase());
  return list.map((value) => value.toLowerCase()).filter((value) => byLowerCase.get(value)?.length === 1);
};

const checksOf = (field: ExpectedField, of: ImportAttribute, value: string): RowCheck[] =>
  (of.notNull ?? []).flatMap((column): RowCheck[] => {
    const why = `because ${column} has nullable: false in its table`;
    const missing = { field, wrong: `${value} IS NULL`, reason: 'Missing', says: `a value, ${why}` } as const;
    const list = of.limits?.find((limit) => limit.column === column);
    if (list?.kind !== 'NotListed' || list.otherwise !== 'NULL') return [missing];
    const isAmong = (values: readonly string[], text: string): string =>
      `list_contains([${values.map(storedSql(of)).join(', ')}]::${sqlType(of)}[], ${text})`;
    const isListed = isAmong(list.values, value);
    const isListable = of.type === 'string' ? isAmong(caselessValues(of, list.values), `lower(${value})`) : 'false';
    const wrong = `CASE WHEN NOT ${isListed} THEN NOT ${isListable} END`;
    return [missing, { field, wrong, reason: 'ValueUnknown', says: `a listed value, ${why}` }];
  });

/** `values` has the SQL of each field that the file has. A row that deletes a record needs none. */
export const notNullChecks = (expected: readonly ExpectedField[], values: ReadonlyMap<string, string>): RowCheck[] => {
  const deleted = expected.find((field) => field.deleted)?.deleted;
  const deletes = deletedSql({ deleted }, values.get('deleted'));
  return expected
    .flatMap((field) => (field.of ? checksOf(field, field.of, values.get(field.name) ?? 'NULL') : []))
    .map((check) => ({ ...check, wrong: `${check.wrong} AND NOT ${deletes}` }));
};
