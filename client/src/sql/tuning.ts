/**
 * The estimator's tuned constants. Privacy depends on none of them. Each group names its evidence,
 * and `node test/bench/main.ts NAME` runs such a benchmark.
 */

/** The first Task. Evidence: sql-coverage. Its share gives the answer 12 % more noise. */
export const BOUND_SEARCH = {
  /** Its part of a question's budget. */
  share: 0.2,
  /** A histogram that chooses no shown sum's bound gets less. */
  weights: { main: 10, side: 1 },
  /** A stored histogram is used up to this many times the noise of a new one. */
  staleNoise: 2,
  /**
   * A declared range is searched if it ends at this many times its start, and at this or more. In
   * sql-studies, flchain's means have the same error with 4, and 2.5 to 5 times as much with 64.
   */
  wideRange: 16,
};

/** Evidence: sql-coverage, and sql-breakdowns for the count that suppresses. */
export const BOUND_CHOICE = {
  /** The answer's norm over the sum of people's norms. It is 1 if all add to the same cells. */
  alignment: 0.6,
  /** Bounds are tried up to this many bins above the last visible one. */
  binsAbove: { linear: 2, square: 1 },
  /** The count that suppresses is bounded for a cell with this many times the minimum of people. */
  wantedCell: 4,
  /** An empty cell should lie this many deviations below the minimum. */
  suppressionMargin: 2.5,
};

/** Clipping within a declared range. Evidence: the tuning half of sql-studies. */
export const RANGE_CHOICE = {
  /**
   * The whole range's interval rests on no model, so clipping must narrow it by this factor. From 1
   * to 2.5, the error of PSID1976's mean doubles, and that of the made-up lab values halves.
   */
  leastGain: 1.3,
  /** The same for a sum's own bound over the one from its rows. From 1 to 8, it matters little. */
  leastGainOverRows: 2,
  /**
   * A few outliers can hold most of a variance, so its interval takes them as this much likelier.
   * With 1, CPS1988's deviation has a coverage of 75 % under the policy for a study.
   */
  outliersInSquares: 20,
};

/**
 * Evidence: the large sales of sql-studies. Odds of 3, 5 and 7 stop 69, 57 and 41 of 100 hopeless
 * sums of 30 people, but also 26, 15 and 5 usable ones of 300 people.
 */
export const ALL_NOISE = {
  /** A histogram shows nobody if it is this many times as likely without people as with some. */
  odds: 6,
};

/** Each is relative to the budget of the shown sums. Evidence: sql-coverage and sql-breakdowns. */
export const BUDGET_SPLIT = {
  suppression: 0.1,
  /** Where most cells may be empty, the count must tell the others from them more surely. */
  largeTable: { cells: 100, suppression: 0.3 },
  clippedPeople: 0.03,
  /** With squares, that count is the best sign of outliers which the histogram hides. */
  clippedPeopleWithSquares: 0.15,
  /** A sample's squares only widen an interval. */
  sampleSquares: 0.3,
};

/** The size of cells before any answer shows it. Evidence: sql-year, with nothing held out. */
export const CELL_SIZE = {
  /**
   * A typical cell is the amount over the cells to this power. The power is 1/2 where everybody
   * adds to all cells alike, and 1 where each person adds to one of several equal cells.
   */
  spread: 0.75,
  /** Where a few cells hold most, a typical cell is this times the amount over the cells' root. */
  bestAlignment: 0.7,
  /** A bound is about this many times what a typical person adds. */
  boundToTypical: 2.5,
  /** People come back, so a period that is n times as long has n to this power as many. */
  newPeople: 0.6,
};

/** Evidence: sql-year, with nothing held out. */
export const TARGET_ERROR = {
  /** A stored answer may have this many times the target. Nobody pays to gain less. */
  stored: { byDefault: 2, required: 1.05 },
  /** Counting people first pays off where the size bands promise the target over this. */
  worthSizing: 20,
  /** The noise of a histogram's bins should be below this share of its people. */
  histogramNoise: 0.001,
  /** An earlier histogram may have this many times the noise of the best that a limit buys. */
  stillClear: 2.5,
  /** An earlier result is of other days, so it must be this far off to refuse a question. */
  refusalMargin: 1.15,
  /** A note comes above so many times the target. In sql-studies, pricing alone errs up to 1.3. */
  missed: 1.4,
  /**
   * Its advice counts a half width up to this many times the interval's shorter side. Not tuned.
   */
  mostSkew: 1.5,
};

/** Budget pacing with `--questions`. Evidence: sql-year, with nothing held out. */
export const PACING = {
  /** In even shares: the most for a question, for the target, and for a new question's search. */
  shares: { most: 4, target: 1 / 3, search: 1.6 },
  /** A question that needs more than the target's share settles for this many times the target. */
  stillUseful: 1.6,
  /** It is refused above so many times the target. A paid histogram should seldom refuse it. */
  useless: { byForecast: 2.5, byHistogram: 2.75 },
};

/**
 * The minority that an interval allows for, unless it lacks so many `deviations` in the histogram.
 * Evidence: test/sql/minority.long.test.ts, with nothing held out.
 */
export const FAR_MINORITY = { share: 0.05, timesMean: 36, deviations: 1 };

/**
 * A percentile's end this many times beyond its estimate is one of the grid, and so is left open.
 */
export const OPEN_PERCENTILE = 100;
