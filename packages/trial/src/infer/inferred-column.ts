/** The input and the outcome of inferring one column. */
import { prefixedNote, type Note } from '@scs/protocol/core';
import type { Profile, Reading, Spelling, WrittenColumn } from '@scs/ingest';
import type { ColumnDefinition, DeclaredType, DerivationRule, IdentifierDefinition } from '@scs/protocol/catalogue';
import type { TableColumn } from '../names/headings.ts';

/** Everything that inference knows of a column: its names, its counted values and the options. */
export interface Evidence extends TableColumn, Profile {
  /** The column as each file writes it. An entry has no cells if its file lacks the column. */
  readonly written: readonly (WrittenColumn & { readonly path: string })[];
  /** A value may become public only if at least this many people have it. */
  readonly minimumPeople: number;
  /** True if the result is to become public (`table new`), and false in a local trial (`try`). */
  readonly isProposal: boolean;
  /** A statement or a mapping names the column, so it is kept whatever it seems to hold. */
  readonly isWanted: boolean;
  /** Its table has no people, so its values count as disclosed. */
  readonly isDisclosed?: boolean;
}
export interface InferredColumn {
  /** A column without a rule is left out. */
  readonly rule?: DerivationRule;
  readonly declared?: DeclaredType;
  readonly hints?: Pick<ColumnDefinition, 'common' | 'long' | 'period' | 'key'>;
  /** The values that only a trial lists, because few people have them. */
  readonly rare?: readonly string[];
  /** For each file, the settings that parse the column, such as `decimal` or `dateFormat`. */
  readonly spellings?: readonly Spelling[];
  /** Each continues the sentence "column x ...". */
  readonly notes: readonly Note[];
}
/** A column with what was inferred for it. An identifier has a definition in place of a rule. */
export interface DescribedColumn extends TableColumn, Pick<Evidence, 'values'>, InferredColumn {
  readonly identifier?: IdentifierDefinition;
}

/** Undefined unless `read` finds a reading in each file. */
export const readingsOf = <R>(
  { written }: Evidence,
  read: (column: WrittenColumn) => R | undefined,
): R[] | undefined => {
  const readings = written.flatMap((column) => read(column) ?? []);
  return readings.length === written.length ? readings : undefined;
};

/**
 * Builds the outcome from a rule and one reading per file. A reading says how to parse the file's
 * cells, and its `doubts` are notes on what had to be guessed.
 */
export const typedColumn = (
  { written }: Evidence,
  rule: DerivationRule,
  readings: readonly Reading[],
  notes: readonly Note[] = [],
): InferredColumn => ({
  rule,
  spellings: readings.map(({ spelling }) => spelling),
  notes: [
    ...written.flatMap(({ path }, i) =>
      readings[i]!.doubts.map((doubt) => (written.length > 1 ? prefixedNote(`of ${path} `, doubt) : doubt)),
    ),
    ...notes,
  ],
});
