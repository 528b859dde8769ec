/**
 * Reads the statement of an audience back into the form's fields. It takes only the lines that
 * src/spec-query/form-sql.ts writes, so the fields select the same people as the statement.
 */

const NAME = String.raw`[a-z_0-9."]+|"[^"]+"`;
const TEXT = String.raw`'(?:[^']|'')*'`;
const STATEMENT = new RegExp(
  String.raw`^-- .*\nSELECT subject\nFROM (?<table>${NAME})(?:\nWHERE (?<where>.*(?:\n  AND .*)*))?` +
    String.raw`(?:\nGROUP BY subject HAVING count\(\*\) >= (?<records>\d+))?\s*$`,
);
const VALUES = new RegExp(String.raw`^(${NAME}) (?:= (${TEXT})|IN \((${TEXT}(?:, ${TEXT})*)\))$`);
const PERIOD = new RegExp(String.raw`^(${NAME}) >= '([\d-]+)' AND \1 < '([\d-]+)'$`);

const unquoted = (name: string): string => name.replaceAll('"', '');
const textsIn = (list: string): string[] =>
  [...list.matchAll(new RegExp(TEXT, 'g'))].map(([literal]) => literal.slice(1, -1).replaceAll("''", "'"));

const parseCondition = (line: string) => {
  const values = VALUES.exec(line);
  if (values) return { attribute: unquoted(values[1]!), in: textsIn(values[2] ?? values[3]!) };
  const period = PERIOD.exec(line);
  return period ? { attribute: unquoted(period[1]!), from: period[2]!, until: period[3]! } : undefined;
};

/** Undefined for a statement that the form does not write. `records` is the fewest that make a person eligible. */
export const parseAudienceSql = (sql: string) => {
  const { table, where: lines, records } = STATEMENT.exec(sql)?.groups ?? {};
  const where = (lines?.split('\n  AND ') ?? []).map(parseCondition);
  if (table === undefined || !where.every((condition) => condition !== undefined)) return undefined;
  return { domain: unquoted(table), where, records };
};
