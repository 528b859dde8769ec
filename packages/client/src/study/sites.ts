/** Sets the baseline tables of single Vaults side by side. */
import { prefixedNote } from '@scs/protocol/core';
import type { BaselineTable, BaselineVariable, VariableSummary } from '@scs/statistics/cohort';

/**
 * Joins one variable's groups from all sites. All tables come from one statement, so a variable has
 * the same form in each.
 */
const summaryOf = (first: BaselineVariable, bySite: readonly BaselineVariable[]): VariableSummary => {
  if (first.kind === 'median')
    return { kind: first.kind, groups: bySite.flatMap((one) => (one.kind === 'median' ? one.groups : null)) };
  if (first.kind === 'mean')
    return { kind: first.kind, groups: bySite.flatMap((one) => (one.kind === 'mean' ? one.groups : null)) };
  const levels = first.levels.map(({ value }, i) => ({
    value,
    groups: bySite.flatMap((one) => (one.kind === 'shares' ? one.levels[i]!.groups : null)),
  }));
  return { kind: first.kind, levels };
};

/** Each table has one group, and belongs to the Vault at its index. */
export const sitesTable = (vaults: readonly string[], tables: readonly BaselineTable[]): BaselineTable => {
  const { variables, methods } = tables[0]!;
  return {
    kind: 'baseline',
    by: 'vault',
    groups: vaults.map((vault, i) => ({ ...tables[i]!.groups[0]!, value: vault, label: vault })),
    variables: variables.map((first, i) => {
      const bySite = tables.map((table) => table.variables[i]!);
      return {
        ...first,
        ...summaryOf(first, bySite),
        missing: first.missing && bySite.flatMap(({ missing }) => missing ?? null),
        hasMissing: bySite.some(({ hasMissing }) => hasMissing),
        differences: bySite.map(() => null),
      };
    }),
    warnings: tables.flatMap(({ warnings }, i) =>
      warnings.map((warning) => prefixedNote(`${vaults[i]}: `, warning, { sites: [vaults[i]!] })),
    ),
    methods,
  };
};
