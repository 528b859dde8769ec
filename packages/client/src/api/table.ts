/** A table, as the library describes it. */

/** The fields of `kubectl symphony describe -o json`. */
export interface Table {
  readonly name: string;
  readonly description: string;
  /** The most Vaults that hold one person. */
  readonly overlapBound: number;
  /** Set if each Vault should hold only one row for each person (subject). */
  readonly onePerSubject?: true;
  /** The most rows of one person that answers count. */
  readonly maxRows?: number;
  /**
   * Set if the rows belong to no person, and so count as disclosed. A statement joins such a table
   * along a foreign key.
   */
  readonly withoutPeople?: true;
  /** The other name of the column `subject`. */
  readonly subject?: string;
  /** The columns in which no two rows of a Vault agree. */
  readonly key?: readonly string[];
  /** The table's foreign keys. The key marked `owner` leads to the person whom a row is about. */
  readonly links?: readonly {
    readonly columns: readonly string[];
    readonly table: string;
    readonly key: readonly string[];
    readonly owner?: true;
  }[];
  /** The tables that one statement may read together with it, within a Vault. */
  readonly joins?: readonly string[];
  /** The catalogue's columns that no Vault says it has. `columns` and `identifiers` lack them. */
  readonly absent?: readonly string[];
  /** The columns that no Vault's rule allows you. `columns` and `identifiers` lack them too. */
  readonly forbidden?: readonly string[];
  /** Your own rule in each Vault that has one for you, in sentences. */
  readonly rules?: readonly { readonly vault: string; readonly lines: readonly string[] }[];
  readonly columns: readonly {
    readonly name: string;
    readonly type: 'bigint' | 'numeric' | 'key' | 'date' | 'timestamp' | 'text' | 'boolean';
    readonly description: string;
    readonly unit?: string;
    /** A decimal has this many digits after the point. */
    readonly places?: number;
    /** A number is clamped to these bounds. */
    readonly range?: { readonly low: string; readonly high: string };
    /** All listed values of a text or a number, beside NULL. */
    readonly values?: readonly string[];
    readonly nullable: boolean;
    readonly groupable: boolean;
    /** A condition or a cell on a date spans at least this many days. */
    readonly minimumDays?: number;
    /** A condition on a text names at least this many values. */
    readonly minimumValues?: number;
  }[];
  /** The directly queryable attributes and the Vaults' own, which a statement may name too. A star leaves them out. */
  readonly further?: Table['columns'];
  /** The columns by which a join can match people, if it has any. */
  readonly identifiers?: readonly { readonly name: string; readonly kind: string; readonly description: string }[];
  /** Null if the cluster does not show them. */
  readonly vaults:
    | readonly {
        readonly vault: string;
        readonly state: string;
        readonly maxSubjects: number | undefined;
        readonly period?: { readonly first: string; readonly last: string } | undefined;
        readonly usages?: readonly string[] | undefined;
        readonly labels?: readonly string[] | undefined;
        /** The Vaults with which it lets its people be matched. */
        readonly partners?: readonly string[] | undefined;
      }[]
    | null;
}
