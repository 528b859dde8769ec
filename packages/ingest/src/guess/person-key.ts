/**
 * Recognizes a person's key of several columns, such as (shop_id, customer_id). The further columns
 * are its scope. Without them, the customers of different shops would be one person.
 */
import { quoteIdentifier } from '@scs/protocol/core';
import { sqlNameOf } from '../column-names.ts';
import { importNote, type ImportNote } from '../import-note.ts';
import { compact, isPersonHeading, isSubjectHeading, NUMBER, PERSON } from './person-column.ts';
import { toYamlFlow } from './settings.ts';

export interface PersonKey {
  readonly scope: readonly string[];
  readonly person: string;
}

const SCOPE = new RegExp(
  `^(shop|store|tenant|mandant|merchant|brand|company|org|organi[sz]ation|workspace|site|branch|market|region|country)(${NUMBER})?$`,
);
const PEOPLE = `(${PERSON}|people|buyer|contact|account)s?`;
const PEOPLE_TABLE = new RegExp(`^(dim|tbl|stg|raw)?${PEOPLE}$`);
const ENDS_WITH_PEOPLE = new RegExp(`${PEOPLE}$`);
/** Such a part of a key tells apart the versions of one person's row. */
const VERSION =
  /(^|_)(version|revision|seq|valid|effective|snapshot|created|updated|since|from|date|day|month|year|time|timestamp|ts|at|on)(_|$)/;

export const isScopeHeading = (heading: string): boolean => SCOPE.test(compact(heading));

/**
 * Splits the declared key of a table of people. Undefined for any other key, such as a visit's
 * (patient_id, visit_no). `chosen` is the column that the user has named as the person.
 */
export const personKeyOf = (table: string, key: readonly string[], chosen?: string): PersonKey | undefined => {
  const parts = key.filter((column) => !VERSION.test(sqlNameOf(column)));
  const named = parts.find((column) => chosen !== undefined && compact(column) === compact(chosen));
  const person =
    named ??
    parts.findLast(isPersonHeading) ??
    parts.find(isSubjectHeading) ??
    parts.findLast((one) => !isScopeHeading(one));
  const scope = parts.filter((column) => column !== person);
  if (person === undefined || scope.length === 0) return undefined;
  const mayBePeople = named !== undefined || ENDS_WITH_PEOPLE.test(compact(table));
  const isPeople = PEOPLE_TABLE.test(compact(table)) || (mayBePeople && scope.every(isScopeHeading));
  return isPeople ? { scope, person } : undefined;
};

/**
 * Translates a person's key to the columns of a table that refers to it. The foreign key's
 * `columns[i]` refers to `to[i]`. Undefined if the foreign key lacks a part of the person's key.
 */
export const referringKey = (
  { scope, person }: PersonKey,
  { columns, to }: { readonly columns: readonly string[]; readonly to: readonly string[] },
): PersonKey | undefined => {
  if (![...scope, person].every((part) => to.includes(part))) return undefined;
  const ownName = (part: string): string => columns[to.indexOf(part)]!;
  return { scope: scope.map(ownName), person: ownName(person) };
};

/** The entry of `mapping.computed` that names customer 17 of shop 2 as `2/17`. */
export const wholeKeyColumn = ({ scope, person }: PersonKey): { column: string; sql: string } => {
  // Dollar quotes survive the single quotes of a shell. PostgreSQL needs the cast.
  const escaped = scope.map((part) => `replace(${quoteIdentifier(part)}::text, $$/$$, $$%2F$$)`);
  return { column: person, sql: [...escaped, quoteIdentifier(person)].join(' || $$/$$ || ') };
};

export const partialKeyNote = (key: PersonKey): ImportNote =>
  importNote('person-key-partial', {
    column: key.person,
  })`column ${key.person} is unique only together with ${key.scope.join(' and ')}, so different people may count as one, and share consents, erasures and a budget; to keep them apart in a trial or a new Vault, give each table with this column the mapping computed: ${toYamlFlow([wholeKeyColumn(key)])}`;
