/**
 * The wrong answers that released planners gave. A fix applies to every planner that this code can give, so no faulty
 * plan is made again. A stored answer is judged by planning its text, and looking at the faults that the text meets.
 */

interface FaultRow {
  /** The last planner that had the fault. For a fault of the executor, it is the planner of the same release. */
  readonly lastPlanner: number;
  /** One sentence for users, which says which statements were wrong. `make generate` copies it into the upgrade notes. */
  readonly wrong: string;
}

export const KNOWN_FAULTS = {
  nullKeysInIn: {
    lastPlanner: 7,
    wrong: "`NOT IN` on a column of the type `key` ignored a NULL among the same person's rows, and so kept too many.",
  },
  literalColumns: {
    lastPlanner: 8,
    wrong:
      "A text without a cast in a subquery's select list, as in `'yes' AS clicked`, counted as NULL after a join or an aggregate.",
  },
  longTexts: {
    lastPlanner: 8,
    wrong:
      'A pattern, a function, a comparison or a grouping on a `long` column saw only the first 128 characters of each text.',
  },
  declaredMatches: {
    lastPlanner: 8,
    wrong: "A many-to-many join kept 64 matches of a row, although the tables' `maxRows` allow more.",
  },
  uncountedPairs: {
    lastPlanner: 8,
    wrong:
      'A many-to-many join cut a person with over 131,072 pairs and did not count them. This needs over 1,024 rows of one person.',
  },
  uncountedMatches: {
    lastPlanner: 8,
    wrong: 'A many-to-many join in an audience, a fit or a study left out matches of people with many rows.',
  },
  arrayTests: {
    lastPlanner: 8,
    wrong: '`= ANY` and `<> ALL` misread an array that was empty, NULL, or of a wider type than the tested value.',
  },
  dayFunctions: {
    lastPlanner: 8,
    wrong:
      'Without dates in WHERE, a test such as `day <@ daterange(...)` took every day for one of the years 2000 to 2027.',
  },
  longDecimals: {
    lastPlanner: 8,
    wrong:
      'A constant with a fraction and more than six digits before its point, such as 123456789.12, was slightly off.',
  },
  tinyFactors: {
    lastPlanner: 8,
    wrong:
      'A factor or divisor below a millionth, such as 1e-12, was rounded to nine digits after the point, or to zero.',
  },
  longIntegers: {
    lastPlanner: 8,
    wrong: 'GROUP BY, a distinct count or a function of listed whole numbers above 9 * 10^15 lost their rows.',
  },
  absoluteValues: {
    lastPlanner: 8,
    wrong: '`abs` of a whole number with a wide range around zero lost the cells of its smaller values.',
  },
  collations: {
    lastPlanner: 8,
    wrong: '`COLLATE` was ignored within a person.',
  },
  setFunctions: {
    lastPlanner: 8,
    wrong: "A function that returns rows, such as `generate_series`, could give one row with another value's result.",
  },
  intervalUnits: {
    lastPlanner: 8,
    wrong:
      "An interval lost its months or its unit in a lookup, as a subquery's column, as a join's key, or beside the default of `lag`.",
  },
  correlatedRows: {
    lastPlanner: 8,
    wrong:
      'A correlated subquery applied `DISTINCT ON` and windows before its WHERE, and an aggregate ignored `LIMIT 0` and `OFFSET`.',
  },
  hiddenNames: {
    lastPlanner: 8,
    wrong:
      "A nested subquery, or one over a lookup or a further column, read the outermost row's column where a nearer one had the same name.",
  },
  optionalSubjects: {
    lastPlanner: 8,
    wrong:
      "GROUP BY or PARTITION BY the subjects of both sides of an outer join merged a person's matched and unmatched rows.",
  },
  mergedColumns: {
    lastPlanner: 8,
    wrong: 'After `FULL JOIN ... USING` across Vaults, a merged column lost the values that only the right side has.',
  },
  ignoredClauses: {
    lastPlanner: 8,
    wrong:
      "These were ignored: `GROUP BY DISTINCT`, `USING` in a percentile, `ORDER BY` in `any_value`, `ORDER BY vault` in a window, `EXCLUDE` under `max`, a join's column aliases, and a lookup's rows if it has no columns.",
  },
  groupingSetKeys: {
    lastPlanner: 8,
    wrong: 'Grouping sets did not show NULL for a constant key, and took two columns with the same definition for one.',
  },
  ignoredCasts: {
    lastPlanner: 8,
    wrong:
      'A cast of the edges of `width_bucket` was ignored, as were a quoted scale and one that rounds to more than billions.',
  },
  pairedExtremes: {
    lastPlanner: 8,
    wrong: '`max(DISTINCT subject || x)` and its `min` gave the extreme of `x`.',
  },
  carriedIntegers: {
    lastPlanner: 8,
    wrong:
      "Across Vaults, large numbers were cut: a person's sums and extremes at 10^12, which is 11.5 days for intervals, their mean of intervals at 17 minutes, and differences of timestamps at 31 years.",
  },
  vaultOrder: {
    lastPlanner: 8,
    wrong: "Across Vaults, `<`, `min` and the like put a Vault's name after all texts that the statement names.",
  },
  declaredChoices: {
    lastPlanner: 8,
    wrong:
      "`min`, `least` and the like did not ignore the case of a `citext`. There and in `coalesce` or `CASE`, a constant such as `'9:00'` did not match a `time`, `uuid` or `char` in another spelling.",
  },
  nullIfTypes: {
    lastPlanner: 8,
    wrong:
      '`nullif` took the wider type of its second argument, so a date became a time, and a sum divided with a fraction.',
  },
  mixedSums: {
    lastPlanner: 8,
    wrong:
      'A sum that mixes a column of `sqlType: integer` with another integer, such as a cast, divided with a fraction.',
  },
} as const satisfies Record<string, FaultRow>;

export type KnownFault = keyof typeof KNOWN_FAULTS;

/** Planning is synchronous, so these belong to the calls of `collectingFaults` that are on the stack. */
const collectors = new Set<Set<KnownFault>>();

/**
 * Records that an older planner answered the text at hand wrongly. Call it at the place of the fix, also before a
 * Refusal is thrown there. The record outlives an attempt that planning gives up, and a refusal that is reworded.
 */
export const meetsFault = (fault: KnownFault): void => {
  for (const met of collectors) met.add(fault);
};

/** Runs synchronous planning, and adds the faults that it meets to `met`, even if it throws. */
export const collectingFaults = <Planned>(met: Set<KnownFault>, plan: () => Planned): Planned => {
  collectors.add(met);
  try {
    return plan();
  } finally {
    collectors.delete(met);
  }
};
