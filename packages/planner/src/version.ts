/**
 * The planners whose plans this release can give. Approvals and stored answers hold plans, so every change of a plan
 * or a presentation needs a new row (ADR 0093). Presentations are always the newest.
 */
import type { ProtocolFeature } from '@scs/protocol/core';

interface Planner {
  readonly number: number;
  /** A feature of the protocol version that came with it. Before that version, an owner's plugin may be older. */
  readonly since?: ProtocolFeature;
  /** Set if the masters reject its plans before that version. */
  readonly needsVersion?: true;
  readonly changes: readonly string[];
}

const ROWS = [
  { number: 9, changes: [] },
  {
    number: 8,
    since: 'followedReplenishments',
    changes: [
      'siteColumn',
      'sideTexts',
      'faintCellsShown', // This is a presentation.
      'limitsBySize',
      'sizedCounts',
      'physicalJoins',
      'measuredLosses',
      'manyDimensions',
      'pooledEnds',
      'borrowedHistograms',
    ],
  },
  { number: 7, since: 'homes', changes: ['centredIndicators', 'sharedIndicators', 'finerBins', 'ruledOutCells'] },
  { number: 6, since: 'revisedFits', needsVersion: true, changes: ['revisedFits', 'leftOutCounts'] },
  { number: 5, since: 'weightedFits', needsVersion: true, changes: ['weightedFits'] },
  { number: 4, changes: [] },
] as const satisfies readonly Planner[];
const PLANNERS: readonly Planner[] = ROWS;

export const PLANNER_VERSION: number = ROWS[0].number;
/** Earlier planners are kept only for fits and for a study's comparisons. */
export const OLDEST_SQL_PLANNER = 6;

/** The planners' numbers, the newest first. */
export const plannersFrom = (newest = PLANNER_VERSION, oldest = OLDEST_SQL_PLANNER): number[] =>
  PLANNERS.map(({ number }) => number).filter((number) => oldest <= number && number <= Math.max(newest, oldest));

/** Whether a text is planned with the change. Without `planner`, it is planned with all. */
export const plansWith = (
  { planner = PLANNER_VERSION }: { readonly planner?: number | undefined },
  change: (typeof ROWS)[number]['changes'][number],
): boolean => PLANNERS.some(({ number, changes }) => number <= planner && changes.includes(change));

/** Whether the masters take the planner's plans, and with `isReviewed` whether each owner's plugin knows them. */
export const suitsGroup = async (
  planner: number,
  has: (feature: ProtocolFeature) => Promise<boolean>,
  isReviewed = false,
): Promise<boolean> => {
  // A planner that needs nothing new still needs what the one before it needs.
  const { since, needsVersion = false } = PLANNERS.find((row) => row.number <= planner && row.since) ?? {};
  return since === undefined || !(needsVersion || isReviewed) || has(since);
};
