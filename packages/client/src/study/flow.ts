/** Counts the people whom each criterion excludes. Each person is in exactly one count. */
import { noteOf, quoteIdentifier } from '@scs/protocol/core';
import type { Estimate } from '@scs/statistics/cohort';
import { formatRoughly, Z95 } from '@scs/statistics/numbers';
import type { CohortAnalysis } from '../cohort/analysis.ts';
import { unitNoise } from '../sql/asking/bounds/sum-bound.ts';
import type { Flow, FlowStage } from './result.ts';

export type Criterion = Pick<FlowStage, 'label' | 'condition'>;

interface Counts {
  /** One for each criterion, and then the people who meet all. Null if it is suppressed. */
  readonly counts: readonly (number | null)[];
  readonly deviation: number;
  readonly threshold: number;
}

const METHOD =
  'The flow chart counts a person under the first criterion that they did not meet, or for which a value was missing.';

export const flowOf = (criteria: readonly Criterion[], { counts, deviation, threshold }: Counts): Flow => {
  const sumOf = (parts: Counts['counts']): Estimate | null => {
    const shown = parts.filter((count) => count !== null);
    if (shown.length === 0) return null;
    const value = shown.reduce((sum, count) => sum + count);
    const margin = Z95 * deviation * Math.sqrt(parts.length);
    const mostSuppressed = (parts.length - shown.length) * threshold;
    return {
      value: Math.round(value),
      low: Math.max(0, Math.floor(value - margin)),
      high: Math.ceil(value + margin + mostSuppressed),
    };
  };
  const suppressed = noteOf(
    'cells-suppressed',
    `A count below ${threshold} is suppressed. The totals before it lack those people, and their intervals allow for them.`,
  );
  return {
    kind: 'flow',
    assessed: sumOf(counts),
    stages: criteria.map((criterion, i) => ({
      ...criterion,
      excluded: sumOf(counts.slice(i, i + 1)),
      remaining: sumOf(counts.slice(i + 1)),
    })),
    included: sumOf(counts.slice(-1)),
    threshold,
    warnings: counts.includes(null) ? [suppressed] : [],
    methods: criteria.length > 0 ? [METHOD] : [],
  };
};

/**
 * Writes the statement that counts people by `criteria_met`, the number of criteria that they meet
 * before the first that they fail. The inner GROUP BY shows the planner that nobody counts twice,
 * so no Task must search for a contribution bound.
 */
const flowSql = (rows: string, subject: string, criteria: readonly Criterion[]): string => {
  if (criteria.length === 0) return `SELECT count(DISTINCT ${subject}) AS people FROM (${rows}) people`;
  const cases = criteria.map(({ condition }, i) => `WHEN (${condition}) IS NOT TRUE THEN ${i}`);
  return `SELECT criteria_met, count(*) AS people FROM (
  SELECT ${subject}, max(CASE ${cases.join(' ')} ELSE ${criteria.length} END) AS criteria_met
  FROM (${rows}) people GROUP BY 1
) person GROUP BY 1 ORDER BY 1`;
};

/** `rows` is the cohort's statement without its criteria. */
export const planFlow = (rows: string, subject: string, criteria: readonly Criterion[]): CohortAnalysis<Flow> => ({
  sql: flowSql(rows, quoteIdentifier(subject), criteria),
  weight: 0.5,
  outputs: ['the number of people whom each criterion excludes, and of those who remain'],
  precision: ({ rho, draws }) => `each count ±${formatRoughly(Z95 * unitNoise(rho, draws))} people`,
  read: ({ statements }) => {
    const { planned, sums, release } = statements[0]!.answers[0]!;
    const { values, deviation } = sums[0]!;
    const cells = planned.dimensions[0]?.cells ?? ['0'];
    // The planner leaves out the cell of a criterion that nobody can fail.
    const countOf = (met: number) => (cells.includes(String(met)) ? (values[cells.indexOf(String(met))] ?? null) : 0);
    const counts = Array.from({ length: criteria.length + 1 }, (_, met) => countOf(met));
    return flowOf(criteria, { counts, deviation, threshold: release.threshold });
  },
});
