/** The state of drawing one statement, and the rows that its parts pass to each other. */
import type { Random } from '../purchases.ts';
import type { Column } from './expressions.ts';
import type { Sql } from './sql.ts';
import type { Table, World } from './world.ts';

/** An item of FROM whose rows each belong to one person. */
export interface Rows {
  readonly from: Sql;
  /** The conditions that a list of tables in FROM needs in WHERE. */
  readonly ties: readonly Sql[];
  /** The column that names the person. It is never NULL. */
  readonly person: Sql;
  /** Set if only one column has the person's plain name, so that USING can name it. */
  readonly hasPlainPerson: boolean;
  readonly columns: readonly Column[];
  /** The keys that tell a person's rows apart, if any do. Empty if each person has one row. */
  readonly order: readonly Sql[] | undefined;
}

/** A SELECT whose rows each belong to one person. Its first column is the person. */
export interface Query {
  readonly select: Sql;
  readonly columns: readonly (Column & { readonly name: string })[];
  /** The names of the columns that tell a person's rows apart. */
  readonly order: readonly string[] | undefined;
}

export type Purpose = 'report' | 'join' | 'audience' | 'fit';

export interface Draw {
  readonly purpose: Purpose;
  readonly random: Random;
  readonly world: World;
  /** The statement is a join across Vaults if this is `email`. */
  readonly personName: 'subject' | 'email';
  /** Set if it chooses one of the shop's Vaults. */
  readonly vault: string | undefined;
  /** Chooses the next table of people. */
  readonly table: () => Table;
  /** The items of its WITH so far. */
  readonly withItems: { readonly name: string; readonly select: Sql; readonly query?: Query }[];
  /** Gives a name that the statement does not have yet. */
  readonly name: (prefix: string) => string;
  /** The parts nest in each other, so their files reach each other through these. */
  readonly rows: (depth: number) => Rows;
  readonly query: (depth: number) => Query;
}
