/** The parts into which the planner splits a report. */
import type { Catalogue, Identifier } from '@scs/protocol/catalogue';
import type { Note } from '@scs/protocol/core';
import type { VaultChoice } from '@scs/protocol/resources';
import type { Contribution, Dimension, Table } from '@scs/protocol/sql';
import type {
  CutEffect,
  PresentedMeasure,
  PresentedStatement,
  PresentedSum,
  WithLimit,
} from './formats/presentation.ts';
import type { SqlSource } from './refusal.ts';
import type { RelationTree } from './algebra/relation.ts';
import type { SqlType } from './algebra/value.ts';

/** One vector over the cells that gets noise of its own. */
export interface PrivateSum extends Readonly<Omit<PresentedSum, 'isGuessed'>>, WithLimit {
  readonly of: Contribution;
  readonly unit: string | undefined;
  /** Whether its values have a declared range that may end far above most people. */
  readonly hasWideRange?: boolean;
  /** Set if its cells are periods, over which heavy people spread more widely than others. */
  readonly isOverPeriods?: boolean;
  /** Whether it adds up distances from the middle of a range, so that its size says nothing. */
  readonly isCentred?: boolean;
  /** Set for centred values: the sum of the values themselves, whose histogram shows their size. */
  readonly uncentred?: Pick<PrivateSum, 'of' | 'label' | 'scale' | 'maxNorm' | 'rowLimit'>;
  /** Set if it counts parts of one: how many make one. */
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
  /** For each dimension, its index among the block's keys. */
  readonly keys: readonly number[];
  /** The first counts people, for suppression. */
  readonly sums: readonly PrivateSum[];
  /** A byte offset in the text. */
  readonly location: number | undefined;
  /** Set if a join's rows may lack room for some people's events, or a product has a limit. */
  readonly clipped?:
    | {
        /** It has a row for each such person. */
        readonly relation: RelationTree;
        readonly partials: readonly { readonly domain: string; readonly limit: number }[];
        readonly effect?: CutEffect | undefined;
      }
    | undefined;
}

/**
 * A SELECT that aggregates across people. It has several groupings if it uses ROLLUP or the like.
 */
export interface Block {
  readonly groupings: readonly Grouping[];
  readonly keyCount: number;
  readonly measures: readonly Measure[];
  /** Sums that must be scaled alike, because the statement computes one number from them. */
  readonly related: (readonly number[])[];
}

export interface PrivateAggregate extends Grouping {
  readonly block: Block;
  readonly isJoined: boolean;
  /** For each sum, its `sharedFactor` in the plan. */
  readonly factors: readonly (number | undefined)[];
  /** Finds an earlier answer to the same question. */
  readonly key: string;
  /** For each sum, finds the histogram of its norms, and so a bound that was found earlier. */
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
  readonly unit?: string | undefined;
  /** The block and the index of the key that it shows. */
  readonly key?: { readonly block: Block; readonly index: number } | undefined;
}

/** A statement as in its presentation, but with references in place of indices. */
export interface PlannedStatement extends Readonly<
  Omit<PresentedStatement, 'blocks' | 'aggregates' | 'columns' | 'notes'>
> {
  readonly title: string | undefined;
  readonly blocks: readonly Block[];
  readonly aggregates: readonly PrivateAggregate[];
  readonly columns: readonly OutputColumn[];
  /** For example that some codes of a list match nothing. */
  readonly warnings: readonly Note[];
  /** These stay with the stored answer. */
  readonly notes: readonly Note[];
  /** While any is open, the aggregates hold placeholders and serve only the quote. */
  readonly preliminary?: readonly PreliminaryQuestion[];
}

/** A question whose answer the planner needs: the values of a key, or a subquery across people. */
export interface PreliminaryQuestion {
  readonly id: string;
  readonly purpose: 'keys' | 'subquery';
  /** Its part of the budget that its statement has left. */
  readonly share: number;
  readonly statement: PlannedStatement;
}

export interface ReportJoin {
  readonly identifier: Identifier;
  /** In the order of the text, each with the Vaults that the text chooses for it. */
  readonly sides: readonly {
    readonly table: Table;
    /** The tables that its slices join to it. */
    readonly further: readonly Table[];
    readonly vaults: VaultChoice | undefined;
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
  /** Set while preliminary questions are open, because the text is then planned again. */
  readonly catalogue?: Catalogue;
}

/** The open questions in the order of asking, each as a report to the same Vaults. */
export const preliminariesOf = (report: Report): (PreliminaryQuestion & { readonly report: Report })[] => {
  const all = report.statements.flatMap(({ preliminary = [] }) => preliminary);
  return all
    .filter(({ id }, i) => all.findIndex((other) => other.id === id) === i)
    .map((question) => {
      const source = { ...report.source, text: question.statement.text };
      return { ...question, report: { ...report, source, statements: [question.statement] } };
    });
};

/** The report that a Task with this text answers. */
export const nextToAsk = (report: Report): Report => preliminariesOf(report)[0]?.report ?? report;

/** Whether the measure's error in percent follows from those of its sums. */
export const isOfPlainSums = ({ statistic }: Measure): boolean => ['count', 'sum', 'mean'].includes(statistic.kind);
