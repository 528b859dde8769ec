/**
 * The estimator's tuned constants. Privacy depends on none of them. Each group names its evidence,
 * and `node tools/bench/main.ts NAME` runs such a benchmark.
 *
 * A question takes up to two Tasks. The first buys a noised histogram of people's norms, from which
 * the client chooses a bound. The second adds up the sums under that bound. The comments say:
 *
 *   cell        one group of GROUP BY; it is suppressed if it has too few people
 *   norm        the L2 norm of all that one person adds to the cells of a sum
 *   amount      the total of all people's norms
 *   bound       the largest norm that counts in full; heavier people are clipped to it
 *   loss        the part of a sum that clipping removes, which the client estimates and adds back
 *   deviation   the standard deviation of the noise
 *   visible     a bin of the histogram that stands out from the noise
 *   target      the relative error that a question pays for
 */

/** The first Task. Evidence: sql-coverage. Its share gives the answer 12 % more noise. */
export const BOUND_SEARCH = {
  /** Its part of a question's budget. */
  share: 0.2,
  /** The histograms' relative budgets. A `side` histogram chooses no bound of a shown sum. */
  weights: { main: 10, side: 1 },
  /** A stored histogram is used up to this many times the noise of a new one. */
  staleNoise: 2,
};

/** Histograms of an earlier period. Evidence: sql-year and sql-drift. */
export const BORROWING = {
  /** A new group of very heavy people shows only in a new histogram, so one is bought after so many answers. */
  mostTimes: 9,
  /** The periods may begin so many days apart, or so many of their lengths if that is more. */
  reach: { oneDate: 35, days: 92, periods: 2 },
  /** Their lengths may differ by this share, as February and March do. */
  unequalDays: 0.12,
  /** The lender's count of clipped people may lie so many deviations from what its histograms expect. */
  disagrees: 2.5,
  /** The lender's cells may be this many times as large or as small as those that the histogram was bought for. */
  growth: 1.5,
  /** The lender's half widths may be so many times their noise alone, or else this share of the values. */
  widest: { timesNoise: 3, share: 0.1 },
  /** By this share, the number of clipped people may differ from the histogram's. */
  drift: 0.3,
  /** The budget of their count, which alone shows that difference. It replaces `BUDGET_SPLIT.clippedPeople`. */
  clippedPeople: 0.08,
  /** An interval allows for new people who add so many times the bound, as many as that count leaves room for. */
  newcomersTimesBound: 3,
};

/** Evidence: sql-coverage, and sql-breakdowns for the count that suppresses. */
export const BOUND_CHOICE = {
  /** The answer's norm over the sum of people's norms. It is 1 if all add to the same cells. */
  alignment: 0.6,
  /** A series loses about this many times the share that its norms do. Set on grocery sales. */
  widerSpread: 1.2,
  /** Bounds are tried up to this many bins above the last visible one. */
  binsAbove: { linear: 2, square: 1 },
  /** The count that suppresses is bounded for a cell with this many times the minimum of people. */
  wantedCell: 4,
  /** An empty cell should lie this many deviations below the minimum. */
  suppressionMargin: 2.5,
};

/** A table's `maxRows` as a bound. Evidence: tools/bench/sql/row-limits.ts. */
export const ROW_LIMIT = {
  /**
   * The row limit becomes a count's bound if that meets the default target, or this error in a small group. There,
   * noise hides a heavy minority, which a lower bound would clip unseen.
   */
  inSmallGroup: 0.2,
  /**
   * The row limit replaces a bound that it exceeds by at most this factor. `guessed` applies to a
   * count whose histogram has no visible bin.
   */
  near: { found: 1.5, guessed: 4 },
  /** An answer warns if the limit is this many times its bound. */
  far: 4,
  /** People clearly exceed the row limit if their noised count is above so many deviations. */
  exceeded: 4,
  /** An estimate allows for so many times the limit where subjects may share an identifier: two on each of two sides. */
  timesIfShared: 4,
};

/** Clipping within a declared range. Evidence: sql-studies, without its held-out half. */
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

/**
 * The budgets of auxiliary numbers, such as the count of people that decides suppression. Each is
 * relative to the budget of the shown sums. Evidence: sql-coverage and sql-breakdowns.
 */
export const BUDGET_SPLIT = {
  suppression: 0.1,
  /** Where most cells may be empty, the count must tell the others from them more surely. */
  largeTable: { cells: 100, suppression: 0.3 },
  clippedPeople: 0.03,
  /** This one is relative to its own sum, and gives that up to 5 % more noise. See CELL_BIAS. */
  cellLosses: 0.12,
  /** With squares, that count is the best sign of outliers which the histogram hides. */
  clippedPeopleWithSquares: 0.15,
  /** A sample's squares only widen an interval. */
  sampleSquares: 0.3,
};

/** The size of cells before any answer shows it. Evidence: sql-year. */
export const CELL_SIZE = {
  /**
   * A typical cell is amount / cells^spread. The power is 1/2 where everybody adds to all cells
   * alike, and 1 where each person adds to one of several equal cells.
   */
  spread: 0.75,
  /** Where a few cells hold most, a typical cell is bestAlignment * amount / sqrt(cells). */
  bestAlignment: 0.7,
  /** A bound is about this many times what a typical person adds. */
  boundToTypical: 2.5,
};

/** Evidence: sql-year. Its viewers of films are held out. */
export const DEFAULT_LIMIT = {
  /** Above so many people, by the lower ends of the size bands, the limit falls in proportion. */
  fullUpToPeople: 5000,
  /** So many people are too few to save budget on. Vaults that surely hold more are large. */
  smallGroup: 12_500,
  /** No first Task runs only to size a count, where the size bands allow at most so many people. */
  unsized: 16_384,
  /** The limit grows by this part of the budget that would lapse. */
  ofLapsing: 0.15,
  /** With `--questions`, the limit is so many even shares of the remaining budget. */
  shares: 2,
};

/** Errors are half widths at 95 %, as a share of a typical cell. Evidence: sql-year, tuned on its first population. */
export const TARGET_ERROR = {
  /** The target where the user names none. Its root mean square is 4 %. */
  byDefault: 0.08,
  /**
   * A question buys intervals of this half width while they take at most this part of a large Vault's limit. A quotient
   * such as a match rate is read to the point, and 2 % of a rate below one half is less than a point.
   */
  fine: { error: 0.05, ofQuotients: 0.02, partOfLimit: 0.15 },
  /** A note comes above so many times the target. In sql-studies, pricing alone errs up to 1.3. */
  missed: 1.4,
  /** A question stops above so many times the default target. */
  useless: 1.6,
  /** A sum's price grows with this power of its accuracy. Noise alone gives 2, and clipping a Pareto index of 3 gives 3. */
  pricePower: 3,
  /** A price that is named before any cell is seen gives so many times the target if the cells are as small as can be. */
  inEqualCells: 1.25,
  /** The first Task of a question that may stop takes at most this part of the limit. */
  firstTask: 0.09,
  /** A stored answer is reused if its error is at most this many times a target that the user named. */
  storedIfRequired: 1.05,
  /** Counting people first pays off if the Vaults' sizes suggest an error below target / this. */
  worthSizing: 20,
  /** A Task that only counts people takes this part of the limit. */
  counting: 0.05,
  /** The noise of a histogram's bins should be below this share of its people. */
  histogramNoise: 0.001,
  /** An earlier histogram may have this many times the noise of the best that a limit buys. */
  stillClear: 2.5,
  /** An earlier result is of other days, so it must be this far off to refuse a named target. */
  refusalMargin: 1.15,
  /** A forecast refuses a question only if each of so many newest results does. */
  resultsToRefuse: 3,
  /** An interval's far tail does not count beyond this many times its shorter side. Not tuned. */
  mostSkew: 1.5,
};

/** Noise can hide a few very heavy people. Evidence: tools/bench/sql/hidden-people.ts. */
export const HIDDEN_PEOPLE = {
  /** So many deviations of people can lie in a histogram's far bins unseen. */
  deviations: 3,
  /** A group that stands out further fills so many neighbouring bins. */
  widths: [1, 2, 3],
  /** They likely exist if a declaration, less this factor for its rounding, exceeds the fit by this share of the total. */
  likely: { rounding: 1.5, share: 0.05 },
  /** Without a declaration, an interval allows for this minority where noise could hide it, and the answer warns. */
  assumed: { share: 0.05, timesMean: 36 },
  /** This quantile of the fitted losses may be spread evenly over the cells. Set on CDNOW. */
  evenLoss: 0.9,
  /**
   * A simulated run assumes the hidden loss if its normal draw is above this. Those runs
   * are a few more than an interval leaves out.
   */
  drawsAbove: 1.75,
};

/**
 * An end of a percentile's interval is shown as open if it is this many times the estimate. Such an
 * end reflects only how far the bins reach.
 */
export const OPEN_PERCENTILE = 100;

/**
 * The thresholds, in deviations, above which a window of neighbouring bins is visible. `nearBins`
 * and `windows` count bins. Evidence: sql-coverage. Older results' estimates rest on these values.
 */
export const VISIBLE = {
  /** Noise alone fills a window this far about once in a thousand histograms. */
  certain: 4.6,
  /** Adding back people who are only noise would ruin an answer, so far bins must be clearer. */
  certainFarAway: 5.6,
  nearBins: 4,
  /** Beside bins that hold people, this much is enough. */
  likely: 1.5,
  windows: [1, 2, 4, 8],
};

/** The heaviest people. Evidence: sql-coverage. Older results' estimates rest on these too. */
export const TAIL = {
  /** A few outliers can hold most of a sum of squares, so more is allowed for there. */
  outlierChance: { linear: 0.01, square: 0.2 },
  /** A visible tail that ends below `longTail` times the mean may hide such a minority. */
  minority: { chance: 0.3, longTail: 4, share: [0.003, 0.02], timesMean: [4, 10] } as const,
  /** This share of the tails has a step, as where most people have one row and a few have more. */
  stepShare: 0.2,
  /** The lognormal populations that are tried where no bin stands out. */
  faint: {
    /** Standard deviations, in bins. */
    widths: [0.6, 1.2, 2, 3, 4.2],
    /**
     * In units of the histogram's noise. Fewer give no answer under any bound, and more stand out.
     */
    people: Array.from({ length: 14 }, (_, i) => 3 * 1.25 ** i),
    /** The median norm's prior lies around so many rows, half of a row's limit, or else 1. */
    rows: 4,
    /** The prior's standard deviation, in bins. */
    prior: { limited: 5, unlimited: 20 },
    /** One bound serves the populations whose medians lie within this many bins of it. */
    near: 3,
  },
  /** By this share a bin may differ from a smooth tail. */
  misfit: 0.15,
  /** By this share of a bin's width, its people's norms may differ from the typical one. */
  misplaced: 0.12,
  /** A bin is a gap if both its neighbours have this many times its people. */
  gap: 3,
  /** A bin is a clump if it lies so many deviations off the tail. */
  clump: 3,
};

/** The ranges from which tails are drawn. They are wide guesses, which sql-coverage checks. */
export const TAIL_PRIOR = {
  /** The fall of the count's logarithm from the first bin to the second. */
  firstSlope: [-0.3, 1.2],
  /** The growth of that fall in each further bin. */
  bend: [0.03, 1.5],
  /** The inverse of the Pareto index. */
  extremeValueIndex: [0.05, 0.5],
  /** The fall of the count's logarithm at a step. */
  step: [1, 10],
  /**
   * People are in units of the noise. The width, and the reach past the visible bins, are in bins.
   */
  outliers: { people: [0.5, 8], width: [1, 2.5], reach: { linear: 5, square: 7 } },
} as const;

/** The part that clipping takes. Evidence: sql-coverage. */
export const LOSS = {
  /** A count this many deviations above every draw means that the histogram misses people. */
  unexplained: 3,
  /** In two sums with a shared factor, up to this share of the heavy people are not the same. */
  otherPeople: 0.4,
  /** This share of the outcomes fades to no loss at all. */
  fading: 0.15,
  /** By this share, a cell's part of the loss may differ from its part of the answer. */
  uneven: 0.4,
  /** The correlation of those differences between sums that lose the same people. */
  alike: 0.75,
  /** By this share, a sum's loss may differ from what its group's histograms suggest. */
  mismatched: 0.25,
  /** Norms are only known by bin, so cells may add up to this much less without cancelling. */
  normTolerance: 0.8,
  /** The odds that a heavy person's row is below the percentile differ by up to this factor. */
  unlikeOdds: 9,
  /** By this share, the count of clipped people may differ from a histogram of other days. */
  drift: 0.1,
  /** The loss's quantiles at an interval's ends. Noise and unevenness widen the upper one too. */
  ends: { low: 0.025, high: 0.965 },
  /** A cautious quantile, for the least that was kept and the least that is added back. */
  lowQuantile: 0.1,
  /** A cell's weight in the loss is its mean over the table's, up to `most`, to this `power`. */
  heavyCell: { most: 3, power: 3 },
  /** Heavy people spread at most as the average person does, to this power. */
  spreadPower: 3,
  /** The least loss counts as none if the estimate is so many times as large. */
  negligible: 10,
};

/** Clipping that falls on some cells. Evidence: tools/bench/bias, on seeds below 1000. */
export const CELL_BIAS = {
  /** The chance that noise alone makes some cell of a table seem heavy. */
  level: 0.05,
  /**
   * A number is marked if its bias is above this part of the interval on that side. At that bias, a
   * normal interval of 95 % still holds in 90 %.
   */
  partOfInterval: 1 / 3,
  /** A cell loses a share that grows with its mean to this power, as under a Pareto index of 3. */
  meanPower: 2,
  /**
   * People count as being in one cell each while the cells add up to less than this times the
   * norms.
   */
  oneCellSpread: 1.2,
  /** A cell is presumed heavy if its people's squared norm is so many times the table's. */
  largePeople: 1.5,
  /** A cell's loss has no upper end if its measured loss is this share of what it kept. */
  saturatedLoss: 0.4,
  /**
   * The same if its mean is so near the bound, so far above the others', and so many may be
   * clipped.
   */
  saturatedMean: { ofBound: 0.7, timesOthers: 1.5, clippedShare: 0.25 },
};

/** Evidence: sql-breakdowns. */
export const CELL_WEIGHTS = {
  most: 8,
  /** Weights are used if they divide the noise of the middle cell by at least this. */
  worthwhile: 1.5,
  /** A sum is drowned if at least this share of the parts that are shown is mostly noise. */
  drownedShare: 0.25,
};

/**
 * Shrinking series and two-way tables. The candidates were chosen on the tables of `sql-year`'s shop.
 * `test/sql/shrinking.test.ts` checks them on purchases that tuned nothing.
 */
export const SHRINKAGE = {
  /** Candidates for the cells' true spread around their pattern, as shares of a mean cell: 1 % to 100 %. */
  spreads: Array.from({ length: 9 }, (_, i) => 10 ** (i / 4 - 2)),
  /** Candidates for the part of a series' variance that neighbouring periods share. */
  driftShares: [0, 0.5, 0.9],
  /** The correlation of that part from one period to the next. */
  correlation: 0.9,
  /** In a two-way table, a cell's spread grows with this power of its size. */
  spreadPower: 0.75,
  /** Passes of the fit by rows and columns. */
  passes: 3,
  /** Shrinking gains nothing with fewer (Stein 1956). */
  fewestFreeCells: 3,
  /** A decimal moves in at least so many steps to a deviation. */
  stepsPerDeviation: 100,
};

/** When an answer gets a note or a wider interval. These are conventions, and were not measured. */
export const NOTABLE = {
  /** A loss is worth a note if it is likely to be at least this share, and surely half of that. */
  share: 0.01,
  /** Outliers are worth a note if they may add this share to a sum of squares. */
  outliers: 0.5,
  /** In other sums, outliers are worth a note if they may add this share beyond any smooth tail. */
  minority: 0.02,
  /** Clipping matters if it clearly happened, or may have happened to this share of the people. */
  clipped: 0.05,
  /** A person whom a join cuts counts as a further person for each so many declared events that don't fit. */
  eventsOfPerson: 4,
  /** A table shows the clipped values too if the estimates' intervals are this much wider. */
  wider: 2,
  /** With this share of the draws on one side of the answer, chance is no explanation. */
  biasedDraws: 0.65,
};

/** The weights of a percentile's bins. Evidence: ten columns of RHC; sql-studies is held out. */
export const BIN_DAMPING = {
  /** A bin is judged with so many neighbours on each side, but with no more than a part of all. */
  reach: { near: 2, wide: 8, partOfBins: 0.1 },
  /** Bins are dropped if they lie far outside of all that stand out by so many deviations. */
  clear: 4,
  /** A bin that stands out by so many deviations counts half. */
  halved: 2,
};
