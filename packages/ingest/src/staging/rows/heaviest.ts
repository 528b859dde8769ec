/** Measures how much a table's heaviest people add, to propose its `heaviest` and to check that. */
import { domainNamed, HEAVIEST, type Catalogue, type Domain, type QueryAttribute } from '@scs/protocol/catalogue';
import { quoteIdentifier } from '@scs/protocol/core';
import { isNumber, tableOf } from '@scs/protocol/sql';
import { importNote, type ImportNote } from '../../import-note.ts';
import type { Sql } from '../database/sql.ts';

/** Among fewer people, the heaviest are no small minority, and say nothing of later ones. */
const FEWEST_PEOPLE = 100;
const STEPS = [4, 5, 6, 8, 10, 12, 15, 20, 25, 30, 40, 50, 60, 80];
/** Later imports differ by chance, and should not each call for a vote. */
const HEADROOM = 1.1;

/** A table stands for its rows, and a column for its values. */
export type Weighed = Domain | QueryAttribute;

export interface Weight {
  readonly of: Weighed;
  /** The lowest `heaviest` that is true of the people who add anything, before rounding. */
  readonly percent: number;
  /** Whether one person holds most of what the heaviest do. */
  readonly followsOne: boolean;
}

/** The `heaviest` to declare for a measured one. It becomes public, so it is round. */
export const roundHeaviest = (percent: number): number => STEPS.find((step) => step >= HEADROOM * percent) ?? 100;

/** The table itself if a person can have several rows, and its columns of amounts. */
export const weighedIn = (catalogue: Catalogue, table: string): Weighed[] => {
  const domain = domainNamed(catalogue, table);
  if (!domain || domain.rows === 'without-people') return [];
  const amounts = tableOf(catalogue, table)!.columns.filter(
    ({ type, values, attribute }) => isNumber(type) && !values && !attribute.key,
  );
  return [...(domain.rows ? [] : [domain]), ...amounts.map(({ attribute }) => attribute)];
};

/** A person's total as questions see it. Records hold a decimal as a whole number, and unclamped. */
const totalSql = (weighed: Weighed): string => {
  if (!('derivation' in weighed)) return 'count(*)';
  const { derivation: rule } = weighed;
  const stored = `${quoteIdentifier(rule.from)}::DOUBLE`;
  if (rule.kind !== 'number' || !rule.range) return `sum(abs(${stored}))`;
  const [low, high] = [rule.range.low, rule.range.high].map((end) => Number(end) * 10 ** (rule.places ?? 0));
  return `sum(abs(least(greatest(${stored}, ${low}), ${high}))) FILTER (${stored} IS NOT NULL)`;
};

/** `rows` is the SQL of the records that have a person. An amount that too few people add to is left out. */
export const weightsIn = async (sql: Pick<Sql, 'rows'>, rows: string, all: readonly Weighed[]): Promise<Weight[]> => {
  if (all.length === 0) return [];
  const { smallestGroup: group, power } = HEAVIEST;
  const measured = await sql.rows(
    `WITH amounts AS MATERIALIZED (
       FROM (SELECT unnest([${[...all.keys()].join()}]) AS place, unnest(totals) AS amount
             FROM (SELECT [${all.map((one) => `(${totalSql(one)})::DOUBLE`).join()}] AS totals FROM ${rows} GROUP BY subject))
       WHERE amount > 0),
     groups AS (
       SELECT place, row_number() OVER falling AS size, sum(amount) OVER falling AS held,
         count(*) OVER whole AS people, sum(amount) OVER whole AS total, max(amount) OVER whole AS most
       FROM amounts WINDOW whole AS (PARTITION BY place),
         falling AS (PARTITION BY place ORDER BY amount DESC ROWS UNBOUNDED PRECEDING))
     SELECT place, max(100 * held / total / pow(size / people / ${group.share}, ${power})) AS percent,
       2 * max(most) > min(held) AS follows_one
     FROM groups WHERE people >= ${FEWEST_PEOPLE} AND size >= greatest(${group.people}, ${group.share} * people)
     GROUP BY place ORDER BY place`,
  );
  return measured.map((row) => ({
    of: all[Number(row['place'])]!,
    percent: Number(row['percent']),
    followsOne: row['follows_one'] === true,
  }));
};

/**
 * Tells the owner which declarations the records exceed. It refuses nothing, since one person's row could then decide
 * whether a whole file counts, which analysts would see.
 */
export const heaviestNotes = async (
  sql: Pick<Sql, 'rows'>,
  catalogue: Catalogue,
  table: string,
  rows: string,
): Promise<ImportNote[]> => {
  const declared = weighedIn(catalogue, table).filter(({ heaviest }) => heaviest);
  const exceeded = (await weightsIn(sql, rows, declared)).filter(({ of, percent }) => percent > of.heaviest!);
  return exceeded.map(({ of, percent }) => {
    const [amount, place] = 'derivation' in of ? [of.name, 'that column'] : ['the rows', 'the table'];
    const remedy = { text: `heaviest: ${roundHeaviest(percent)}%`, logged: 'a higher one' };
    return importNote(
      'beyond-heaviest',
    )`the heaviest people hold more of ${amount} than heaviest: ${`${of.heaviest}%`} allows; all rows are kept, but intervals can end too low until you propose ${remedy} for ${place}`;
  });
};
