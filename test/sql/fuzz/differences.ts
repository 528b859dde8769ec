/**
 * The documented differences from PostgreSQL that the grammar reaches (docs/reference/sql.md, "Where it differs from
 * PostgreSQL"). The oracle gets each such part in the form below, and everything else as it is written.
 */
import { TODAY } from './givens.ts';
import { sql, type Part, type Sql } from './sql.ts';

/** `nine` fails where SCS would saturate, so that such a statement is not compared. It divides by zero for that. */
export const ORACLE_FUNCTIONS = `
  CREATE FUNCTION nine(x numeric) RETURNS numeric IMMUTABLE RETURN CASE
    WHEN abs(x) > 1e9 THEN x / (x - x) WHEN x = round(x, 9) THEN x ELSE round(x, 9) END;
  CREATE FUNCTION nine(x float8) RETURNS float8 IMMUTABLE RETURN nine(x::numeric)::float8;
  CREATE FUNCTION nine(x real) RETURNS real IMMUTABLE RETURN x;
  CREATE FUNCTION nine(x bigint) RETURNS bigint IMMUTABLE RETURN nine(x::numeric)::bigint;
  CREATE FUNCTION nine(x integer) RETURNS integer IMMUTABLE RETURN x;
  CREATE FUNCTION nine(x interval) RETURNS interval IMMUTABLE RETURN x;
  CREATE FUNCTION number_or_null(x text, type text) RETURNS text IMMUTABLE
    RETURN CASE WHEN pg_input_is_valid(x, type) THEN x END`;

const ORACLE_FORMS = {
  /** Fractions within a person have nine digits. */
  fraction: (written: Part) => sql`nine(${written})`,
  /** Division by zero gives NULL within a person. */
  divisor: (written: Part) => sql`nullif(${written}, 0)`,
  /** `ln` and `sqrt` give NULL where PostgreSQL fails. */
  radicand: (written: Part) => sql`CASE WHEN ${written} >= 0 THEN ${written} END`,
  positive: (written: Part) => sql`CASE WHEN ${written} > 0 THEN ${written} END`,
  /** A cast of a malformed text gives NULL. */
  numeral: (written: Part) => sql`number_or_null(${written}, 'numeric')`,
  /** A sum across people over no values is 0. */
  total: (written: Part) => sql`coalesce(${written}, 0)`,
  /** An aggregate over nobody is suppressed. */
  suppressed: (written: Part) => sql`CASE WHEN count(*) > 0 THEN ${written} END`,
  /** Unless a subquery of keys matches on the person, a NULL among them does not count, and it is never empty. Nobody has the key ''. */
  keys: (written: Part) => sql`SELECT k FROM (${written}) keys (k) WHERE k IS NOT NULL UNION ALL SELECT ''`,
  /** `current_date` is the day of asking. */
  today: () => sql`DATE '${TODAY}'`,
  /** `age` of one day counts up to that day. */
  birth: (written: Part) => sql`DATE '${TODAY}', ${written}`,
  /** `now()` is the start of that day. */
  now: () => sql`TIMESTAMPTZ '${TODAY}'`,
};

export type Difference = keyof typeof ORACLE_FORMS;
/** After the aggregation across people, PostgreSQL itself computes, and these don't apply. */
export const WITHIN_A_PERSON = new Set<Difference>(['fraction', 'divisor', 'radicand', 'positive', 'numeral']);
export const isDifference = (name: string): name is Difference => Object.hasOwn(ORACLE_FORMS, name);

/** A form that only SCS has, with the plain SQL that it stands for. */
export const shorthand = (written: Part, plain: Part): Sql => ({ parts: [written], oracle: sql`${plain}` });

export const differing = (difference: Difference, written: Part): Sql => ({
  parts: [written],
  oracle: ORACLE_FORMS[difference](written),
});
