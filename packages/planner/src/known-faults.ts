/**
 * The wrong answers that released planners gave. A fix applies to every planner that this code can give, so no faulty
 * plan is made again. A stored answer is judged by planning its text, and looking at the faults that the text meets.
 */

interface FaultRow {
  /** The last planner that had the fault. For a fault of the executor, it is the planner of the same release. */
  readonly lastPlanner: number;
  /** One sentence for users, which says which statements were wrong. The upgrade notes repeat it. */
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
