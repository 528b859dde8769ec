/** The price and the expected error of a question or a fit. */
import type { CodedNote, PrivacyLoss } from './answer.ts';

export interface ExpectedError {
  readonly label: string;
  readonly unit: string | undefined;
  /** The half width of the 95 % interval in each cell, as a multiple of the bound. */
  readonly timesBound: number;
  /** The most that one person adds, as an L2 norm over the cells, once it is found. */
  readonly bound: number | undefined;
  /** The half width in the sum's unit, if it is known. */
  readonly halfWidth: number | undefined;
  /** The same in percent of a typical cell. Absent until an earlier Task shows its size. */
  readonly percent?: number;
}

/** A figure that the forecast of a lift rests on. */
export interface Assumption {
  readonly value: number;
  readonly source: 'expected' | 'counted' | 'size bands' | 'guessed';
  /** The Task that counted it. */
  readonly task?: string;
}

/** One way to detect a smaller effect, with all else as it is. */
export interface Remedy {
  /** Null if even `most` is not enough. */
  readonly needed: number | null;
  readonly most: number;
  readonly effectAtMost: number | null;
}

/** An effect is a difference of two means. For a rate, 0.02 is two points. */
export interface Detection {
  /** The least effect whose interval lies above zero in 8 of 10 campaigns. Null if there is none. */
  readonly effect: number | null;
  readonly assumes: {
    readonly people: Assumption;
    /** The share of the people who are held out. */
    readonly holdout: Assumption;
    /** The values that one person can have. */
    readonly range: { readonly low: number; readonly high: number };
    /** Without the campaign. Where one is null, the hardest case counts. */
    readonly mean: number | null;
    readonly deviation: number | null;
  };
  readonly smaller: {
    /** The lift that you expect, or else half of the detectable one. */
    readonly effect: number;
    readonly isExpected: boolean;
    /** The chance to detect it with nothing changed. */
    readonly chance: number;
    /** In rho. */
    readonly budget: Remedy;
    readonly holdout: Remedy;
    readonly people: Remedy;
  };
}

/** A column that compares the `sample_avg` of two groups. */
export interface LiftForecast {
  readonly column: string;
  readonly rows: number;
  /** Whether each person's value is 0 or 1. */
  readonly isRate: boolean;
  /** Null if the statement does not limit what one person adds. */
  readonly detection: Detection | null;
}

/** The fields of `kubectl symphony sql --explain -o json`. */
export interface Explanation {
  /** The Tasks that asking would create. There are none if the answer is stored. */
  readonly tasks: readonly {
    readonly purpose: 'keys' | 'bounds' | 'subquery' | 'answer';
    readonly epsilon: string;
    /** Set if it asks only these Vaults. */
    readonly vaults?: readonly string[];
  }[];
  readonly vaults: readonly string[] | null;
  readonly quorum: number;
  /** In SYM. */
  readonly price: string;
  /** The privacy budget in each Vault, in rho (zero-concentrated differential privacy). */
  readonly budget: {
    /** The most that the question costs. */
    readonly rho: number;
    /** Your whole budget, until budgets are replenished. */
    readonly epochRho: number;
    /** The part of your budget that is left. */
    readonly leftRho: number;
    /**
     * The likely cost. Present if the cost depends on the first Task, and earlier answers predict
     * it.
     */
    readonly likelyRho?: number;
  };
  readonly privacyLoss: PrivacyLoss;
  /** Cells with a noised count of people below this are suppressed. */
  readonly threshold: number;
  /** The reason why asking would fail, if it would. */
  readonly warnings: readonly string[];
  /** Every note of the quote, including the statements' warnings. */
  readonly allNotes: readonly CodedNote[];
  readonly statements: readonly {
    readonly title: string | undefined;
    readonly sql: string;
    readonly cells: number;
    readonly storedIn: readonly string[];
    readonly columns: readonly {
      readonly name: string;
      /** Whether the column is its one sum, and so has that sum's error. */
      readonly isSum: boolean;
      readonly sums: readonly ExpectedError[];
    }[];
    /** Set if the statement has a lift, and its answer is not stored. */
    readonly lifts?: readonly LiftForecast[];
    readonly warnings: readonly string[];
  }[];
}

/** The fields of `kubectl symphony fit --explain -o json`. */
export interface FitExplanation extends Pick<Explanation, 'vaults' | 'price' | 'budget' | 'privacyLoss' | 'warnings'> {
  readonly rounds: number;
  /** The Task that holds this fit already, so that fitting is free. */
  readonly storedIn?: string;
  /** With so many people, noise at most doubles the intervals, or hardly weakens a predictor. */
  readonly peopleNeeded: number;
  /** The half width of each 95 % interval, for the fewest and the most people that there may be. */
  readonly forecasts: readonly {
    readonly people: number;
    readonly intervals: readonly { readonly of: string; readonly halfWidth: number; readonly withoutNoise: number }[];
  }[];
  /** The data that the forecasts assume. */
  readonly assumes: string;
}
