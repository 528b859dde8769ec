/** The Vault as a term of a fit. No record holds it, so each slice writes it into its own plan. */
import type { RowsPlan } from '../../../sql/rows-plan.ts';
import { trainingOf, type PlanCompute } from '../../compute-plan.ts';

export interface PlanOverRows {
  readonly sql?: object;
  readonly compute?: PlanCompute;
}

const isRowsPlan = (sql: object | undefined): sql is RowsPlan => sql !== undefined && 'rows' in sql;

/** Sets this Vault's indicator to 1. The signed plan has 0 for the indicator of every Vault. */
export const withVaultTerm = <P extends PlanOverRows>(plan: P, vault: string): P => {
  const { sql, compute } = plan;
  const at = trainingOf(compute)?.features.findIndex((feature) => feature.vault === vault) ?? -1;
  if (at < 0 || !isRowsPlan(sql)) return plan;
  const columns = sql.rows.columns.with(at, { op: 'constant', type: 'integer', value: '1' });
  return { ...plan, sql: { ...sql, rows: { ...sql.rows, columns } } };
};
