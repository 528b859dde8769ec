/** The warnings about a statement that follow from its plan and from the Vaults' offers. */
import { distinctNotes, type Note } from '@scs/protocol/core';
import type { RowsPlan } from '@scs/protocol/sql';
import type { PlannedRows, PlannedStatement } from '@scs/planner';
import { outsideWarnings, type Reading, type StatedOutside } from './outside-warnings.ts';
import { periodWarnings, type StatedPeriods } from './period-warnings.ts';

/** The facts that the asked Vaults state about their records. */
export interface StatedFacts {
  readonly periods?: StatedPeriods | undefined;
  readonly outside?: readonly StatedOutside[] | undefined;
}

type Planned = Pick<PlannedRows, 'tables' | 'warnings'> &
  ((Pick<Reading, 'relation'> & { readonly plan: RowsPlan }) | Pick<PlannedStatement, 'aggregates'>);

const readingsOf = (planned: Planned): Reading[] =>
  'relation' in planned
    ? [{ relation: planned.relation, uses: planned.plan.rows.columns }]
    : planned.aggregates.map(({ relation, dimensions, sums }) => ({
        relation,
        uses: [...dimensions.map(({ value }) => value), ...sums.map(({ of }) => of)],
      }));

export const statementWarnings = (planned: Planned, { periods, outside = [] }: StatedFacts): Note[] => {
  const readings = readingsOf(planned);
  const ofPeriods = planned.tables.flatMap((table) => {
    const period = periods?.get(table.name);
    return period ? periodWarnings(readings, table, period) : [];
  });
  return distinctNotes([...planned.warnings, ...ofPeriods, ...outsideWarnings(readings, planned.tables, outside)]);
};
