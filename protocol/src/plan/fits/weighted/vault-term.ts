/** The Vault as a term of a fit. No record holds it, so each slice writes it into its own plan. */
import type { ResolvedRows } from '../../../sql/rows-plan.ts';
import { trainingOf, type PlanCompute } from '../../compute-plan.ts';

/** Sets this Vault's indicator to 1. The signed plan has 0 for the indicator of every Vault. */
export const withVaultTerm = (sql: ResolvedRows, compute: PlanCompute, vault: string): ResolvedRows => {
  const at = trainingOf(compute)?.features.findIndex((feature) => feature.vault === vault) ?? -1;
  if (at < 0) return sql;
  const columns = sql.rows.columns.with(at, { op: 'constant', type: 'integer', value: '1' });
  return { ...sql, rows: { ...sql.rows, columns } };
};
