/**
 * The planners whose plans this release can give: its own, and the last release's, which that release's approvals and
 * open runs hold. See "Approvals outlive the planner" in docs/design/planner.md. Presentations are always the newest.
 */

interface Planner {
  readonly number: number;
  /** The changes of plans that it has beyond the planner before it. */
  readonly changes: readonly string[];
}

const ROWS = [
  {
    number: 9,
    changes: ['frugalDefault', 'subqueriesAcrossVaults', 'declaredEvents', 'centredJoins', 'pricedQuotients'],
  },
  { number: 8, changes: [] },
] as const satisfies readonly Planner[];
const PLANNERS: readonly Planner[] = ROWS;

export const PLANNER_VERSION: number = ROWS[0].number;
export const OLDEST_PLANNER: number = PLANNERS.at(-1)!.number;

/** The planners' numbers, the newest first. The oldest one stands in for any before it. */
export const plannersFrom = (newest = PLANNER_VERSION): number[] =>
  PLANNERS.map(({ number }) => number).filter((number) => number <= Math.max(newest, OLDEST_PLANNER));

/** Whether a text is planned with the change. Without `planner`, it is planned with all. */
export const plansWith = (
  { planner = PLANNER_VERSION }: { readonly planner?: number | undefined },
  change: (typeof ROWS)[number]['changes'][number],
): boolean => PLANNERS.some(({ number, changes }) => number <= planner && changes.includes(change));
