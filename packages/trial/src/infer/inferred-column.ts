/** The input and the outcome of inferring one column. */
import { prefixedNote, type Note } from '@scs/protocol/core';
import type { Profile, Reading, Spelling, WrittenColumn } from '@scs/ingest';
import type { ColumnDefinition, DeclaredType, DerivationRule, IdentifierDefinition } from '@scs/protocol/catalogue';
import type { TableColumn } from '../names/headings.ts';

export interface Evidence extends TableColumn, Profile {
  /** There is one for each file. It has no cells if the file lacks the column. */
  readonly written: readonly (WrittenColumn & { readonly path: string })[];
  readonly minimumPeople: number;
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
  /** There is one for each file. */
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
