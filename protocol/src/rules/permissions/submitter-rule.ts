/**
 * Decides whether a submitter's rule allows a use (rule C5). It reads only the rule and what the
 * task names (rule B4). Other Vaults see a refusal too, so it quotes nothing that was not asked.
 */
import type { Usage } from '../../governance/policy.ts';
import type { SubmitterRule } from '../../resources/vault-rules.ts';
import type { ColumnRead } from '../resolution/outcome.ts';

export type RuleTerms = Omit<SubmitterRule, 'actor'>;

/** A task's use of one Vault. */
export interface RuledUse {
  readonly usage: Usage;
  readonly tables: readonly string[];
  readonly reads: readonly ColumnRead[];
  readonly readsKeptFeatures?: boolean;
  /** In milliseconds since 1970. */
  readonly time: number;
}

export interface RuleRefusal {
  readonly code: 'RuleEnded' | 'RuleForbids';
  readonly message: string;
}

export const hasEnded = ({ until }: Pick<RuleTerms, 'until'>, time: number): boolean =>
  until !== undefined && new Date(time).toISOString().slice(0, 10) > until;

export const allowsTable = ({ tables }: RuleTerms, table: string): boolean =>
  tables?.some(({ name }) => name === table) ?? true;

/** A column that derives from another table must be named, unless all of that table is allowed. */
export const allowsColumn = (rule: RuleTerms, { table, column, from }: ColumnRead): boolean => {
  if (!rule.tables) return true;
  const allowed = rule.tables.find(({ name }) => name === table);
  if (allowed?.columns) return allowed.columns.includes(column);
  const isWhole = (wanted: string): boolean => rule.tables?.some((one) => one.name === wanted && !one.columns) === true;
  return allowed !== undefined && (from === undefined || isWhole(from));
};

const MAX_NAMED = 3;
const forbids = (what: string): RuleRefusal => ({
  code: 'RuleForbids',
  message: `the rule for this submitter does not allow ${what}`,
});

export const ruleRefusal = (rule: RuleTerms, use: RuledUse): RuleRefusal | undefined => {
  if (hasEnded(rule, use.time)) return { code: 'RuleEnded', message: 'the rule for this submitter has ended' };
  if (rule.usages && !rule.usages.includes(use.usage)) return forbids(`the usage ${use.usage}`);
  const table = use.tables.find((name) => !allowsTable(rule, name));
  if (table !== undefined) return forbids(`the table ${table}`);
  const [first, ...others] = use.reads.filter((read) => !allowsColumn(rule, read));
  if (first) {
    const columns = [first, ...others.filter((read) => read.table === first.table)].map(({ column }) => column);
    return forbids(`${columns.slice(0, MAX_NAMED).join(', ').slice(0, 300)} of ${first.table}`);
  }
  // Kept features are values that an earlier task left in the Vault. The Vault does not know from
  // which columns they were computed, so it can't check them against a list of tables.
  return rule.tables && use.readsKeptFeatures ? forbids('kept features, because it lists tables') : undefined;
};
