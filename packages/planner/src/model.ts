/**
 * The parts into which the planner splits a report, which is a text of SQL statements.
 *
 * Each SELECT that aggregates across people is a block. A block has a grouping for each grouping
 * set, and a grouping has sums, which get noise. A dimension is a GROUP BY key with its possible
 * values, and a cell is one combination of such values. The client computes the block's measures
 * from the sums: avg(spend), for example, from a sum and a count.
 */
import type { Catalogue, Identifier } from '@scs/protocol/catalogue';
import type { Note } from '@scs/protocol/core';
import type { VaultChoice } from '@scs/protocol/resources';
import type { Contribution, Dimension, Expression, Sum, Table } from '@scs/protocol/sql';
import type {
  CutEffect,
  PooledEnd,
  PresentedMeasure,
  PresentedStatement,
  PresentedSum,
  WithLimit,
} from './formats/presentation.ts';
import type { KeyDependency } from './formats/key-dependencies.ts';
import type { SqlSource } from './refusal.ts';
import type { PersonRelation, RelationTree } from './algebra/relation.ts';
import type { SqlType } from './algebra/value.ts';
import type { PartCentring } from './formats/centred-parts.ts';
import type { IntegerType } from './postgres/integer-types.ts';

/** In a join, what lets a sum share its sensitivity with others. */
export type Ties = Readonly<Pick<Sum, 'limitedBy' | 'sharedBound'>>;

/** A sum or count across people, with a value for each cell. Each sum gets its own noise. */
export interface PrivateSum extends Readonly<Omit<PresentedSum, 'isGuessed'>>, WithLimit, Ties {
  /** The aggregate that each person contributes, such as sum(spend). */
  readonly of: Contribution;
  readonly unit: string | undefined;
  /** Whether its values have a declared range that may end far above most people. */
  readonly hasWideRange?: boolean;
  /** Set if its cells are periods. Very active people spread over more of them than others. */
  readonly isOverPeriods?: boolean;
  /** Whether it adds up distances from the middle of a range, such as x - 50 for [0, 100]. */
  readonly isCentred?: boolean;
  /** Set with `isCentred`: the one or two values of its formula, before any split. */
  readonly centredValues?: readonly Expression[];
  /** Set for centred values: the sum of the values themselves, whose histogram shows their size. */
  readonly uncentred?: Pick<PrivateSum, 'of' | 'label' | 'scale' | 'maxNorm' | 'rowLimit'>;
  /** Set with `perRow`: the middle of the range of one row's value. */
  readonly rowMiddle?: number;
  /** Set if a plan may add it up as a centred part. `of` and `maxNorm` are without that. */
  readonly centring?: PartCentring | undefined;
  /** Set if decimals were scaled to whole numbers. Dividing the sum by this undoes that. */
  readonly divisor?: number;
}

/** An aggregate function of the statement, such as avg(spend). */
export interface Measure extends Readonly<PresentedMeasure> {
  readonly type: SqlType;
  readonly unit: string | undefined;
}

/** Sums over people into public cells. It becomes one statement of a plan. */
export interface Grouping {
  readonly relation: RelationTree;
  readonly dimensions: readonly Dimension[];
  /** The indices of the dimensions whose cells are stand-ins for keys that a search must find. */
  readonly searched?: readonly number[];
  /** Set if its cells are only the first found keys, which take the place of a LIMIT. */
  readonly isTopList?: boolean;
  readonly dependencies?: readonly KeyDependency[];
  /** Set with `dependencies`: the most cells that can have people. */
  readonly possibleCells?: number;
  readonly pooled?: readonly PooledEnd[];
  /** For each dimension, its index among the block's keys. */
  readonly keys: readonly number[];
  /** The first sum counts people, so that cells with too few of them can be suppressed. */
  readonly sums: readonly PrivateSum[];
  /** Set in a join whose cells have one row of a person at most: its rows and sums before the split. */
  readonly unsplit?: { readonly relation: PersonRelation; readonly sums: readonly PrivateSum[] };
  /** A byte offset in the text. */
  readonly location: number | undefined;
  /** Set if a join keeps only a limited number of each person's rows. */
  readonly clipped?:
    | {
        /** Has a row for each person who may exceed a limit. */
        readonly relation: RelationTree;
        /** Each limit, with the table to which it applies, and the `most` events that it declares beyond that. */
        readonly partials: readonly { readonly domain: string; readonly limit: number; readonly most?: number }[];
        readonly effect?: CutEffect | undefined;
      }
    | undefined;
}

/**
 * A SELECT that aggregates across people. It has several groupings if it uses ROLLUP or the like.
 */
export interface Block {
  /** Set for a search that only drops nearly empty cells. With an empty finding, the statement keeps them. */
  readonly onlyTrims?: boolean;
  readonly groupings: readonly Grouping[];
  readonly keyCount: number;
  readonly measures: readonly Measure[];
  /**
   * Sets of indices of sums from which the statement computes one number. Clipping must scale a
   * person's contributions to them by the same factor.
   */
  readonly related: (readonly number[])[];
  /** The measures of each product or quotient that the statement computes from this block alone. */
  readonly quotients: (readonly Measure[])[];
}

/** A grouping, with the hashes by which the client finds earlier results for it. */
export interface PrivateAggregate extends Grouping {
  readonly block: Block;
  /** Whether it runs over a join across Vaults. */
  readonly isJoined: boolean;
  /** For each sum, its `sharedFactor` in the plan. Sums with equal numbers are clipped alike. */
  readonly factors: readonly (number | undefined)[];
  /** A hash that is equal for the same question, whatever its bounds and budget. */
  readonly key: string;
  /** For each sum, a hash that finds an earlier histogram from which to choose its bound. */
  readonly sumKeys: readonly string[];
}

export interface MeasureReference {
  readonly block: Block;
  readonly measure: Measure;
}

/** Where a column of a public query comes from. */
export interface OutputColumn {
  readonly name: string;
  /** The measures whose noise it holds. */
  readonly measures: readonly MeasureReference[];
  /** Whether it shows a measure or a key unchanged. */
  readonly direct: boolean;
  /** Whether it only multiplies and divides measures, so that its error in percent follows from theirs. */
  readonly isQuotient?: boolean;
  /** Whether it subtracts noised numbers from each other. */
  readonly isDifference?: boolean;
  readonly unit?: string | undefined;
  /** Set if PostgreSQL is known to give it an integer type. */
  readonly integerType?: IntegerType | undefined;
  /** The block and the index of the key that it shows. */
  readonly key?: { readonly block: Block; readonly index: number } | undefined;
}

/**
 * A statement as in its presentation, the stored description from which an answer is printed. It
 * has references where the presentation has indices.
 */
export interface PlannedStatement extends Readonly<
  Omit<PresentedStatement, 'blocks' | 'aggregates' | 'columns' | 'notes'>
> {
  readonly title: string | undefined;
  readonly blocks: readonly Block[];
  readonly aggregates: readonly PrivateAggregate[];
  readonly columns: readonly OutputColumn[];
  /** Shown before payment: for example, that some codes of a list match nothing. */
  readonly warnings: readonly Note[];
  /** These stay with the stored answer. */
  readonly notes: readonly Note[];
  /**
   * Unanswered questions. While there are any, the aggregates hold placeholders, and serve only to
   * quote a price.
   */
  readonly preliminary?: readonly PreliminaryQuestion[];
  /** A join's open searches for free text, each with the statements that could make it. */
  readonly sideSearches?: readonly { readonly id: string; readonly texts: readonly string[] }[];
}

/** A question whose answer the planner needs: the values of a key, or a subquery across people. */
export interface PreliminaryQuestion {
  readonly id: string;
  readonly purpose: 'keys' | 'subquery';
  /** The fraction of its statement's remaining budget that the question may spend. */
  readonly share: number;
  readonly statement: PlannedStatement;
  /** Set if only one side of a join is asked, and only this report's search for keys is run. */
  readonly ofSide?: Report;
}

export interface ReportJoin {
  readonly identifier: Identifier;
  /** In the order of the text, each with the Vaults that the text chooses for it. */
  readonly sides: readonly {
    readonly table: Table;
    /** The tables that each Vault joins to `table` by itself, before people are matched. */
    readonly further: readonly Table[];
    readonly vaults: VaultChoice | undefined;
    /** Set if the plan takes the side's subjects for people, which they are only within one Vault. */
    readonly needsOneVault?: boolean;
  }[];
  /** The Vaults that the text names. Each must take part. */
  readonly namedVaults: readonly string[];
}

export interface Report {
  /** The text to sign. It has its lookups, and a date wherever the given text reads the clock. */
  readonly source: SqlSource;
  /** The date for current_date, if the given text uses it. */
  readonly today?: string | undefined;
  /** The first table, or undefined if no statement reads one. */
  readonly table: Table | undefined;
  /**
   * All tables of people, with the linked columns that it reads. Unless the report is a join, each
   * of its Vaults must have them all.
   */
  readonly tables: readonly Table[];
  /** Set if the report matches people across Vaults. */
  readonly join?: ReportJoin | undefined;
  /** Undefined if the text chooses no Vaults. */
  readonly vaults?: VaultChoice | undefined;
  readonly statements: readonly PlannedStatement[];
  /** Set if the statements have only some of their aggregates (report-parts.ts). */
  readonly isPart?: true;
  /** Set if its Tasks ask only these of the question's Vaults. */
  readonly only?: readonly string[];
  /** Whether its Task may release the loss of each cell in all `measurableSums`, for which a large plan has no room. */
  readonly measuresLosses?: boolean;
  /** The number of the planner that gave these plans. */
  readonly planner: number;
  /** The text under each older planner that takes it, the newest first. Each is planned when it is first read. */
  readonly older: Iterable<Report>;
  /** Set while preliminary questions are open, because the text is then planned again. */
  readonly catalogue?: Catalogue;
}

/** The open questions in the order of asking, each as a report. */
export const preliminariesOf = (report: Report): (PreliminaryQuestion & { readonly report: Report })[] => {
  const all = report.statements.flatMap(({ preliminary = [] }) => preliminary);
  return all
    .filter(({ id }, i) => all.findIndex((other) => other.id === id) === i)
    .map((question) => {
      if (question.ofSide) return { ...question, report: question.ofSide };
      const source = { ...report.source, text: question.statement.text };
      return { ...question, report: { ...report, source, statements: [question.statement], older: [] } };
    });
};

/** The report that a Task with this text answers. */
export const nextToAsk = (report: Report): Report => preliminariesOf(report)[0]?.report ?? report;

/** Whether the measure's error in percent follows from those of its sums. */
export const isOfPlainSums = ({ statistic }: Measure): boolean => ['count', 'sum', 'mean'].includes(statistic.kind);
