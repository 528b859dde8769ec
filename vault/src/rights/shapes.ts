/** Converts the store's data to the API's shapes, for both responses and exports. */
import type { z } from 'zod';
import type { BudgetScope } from '../store/budget/audit-view.ts';
import type { SubjectKey } from '../store/subjects/subject-keys.ts';
import type { Catalogues } from '../masters/catalogues.ts';
import type { Dividends } from '../dividends/dividends.ts';
import { vaultBudgetLimit, type TaskCheckContext } from '../permissions/task-checks.ts';
import type { Refusal } from '../refusal.ts';
import type { Receipts } from '../receipts/receipts.ts';
import type { SubjectConsents, SubjectUse, SubjectUses } from '../store/subjects/subject-view.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { Consents, Keys, Uses } from '../rights-api/api.ts';
import type { SponsorClient } from './sponsor-client.ts';

export interface RightsContext extends Pick<TaskCheckContext, 'genesis' | 'manifest' | 'policies'> {
  readonly store: VaultStore;
  /** Present if the Vault computes dividends (K6). */
  readonly dividends?: Pick<Dividends, 'earnedBy' | 'hasEarnings' | 'ofPerson' | 'terms'>;
  /** Present if the Vault parses receipts. */
  readonly receipts?: Receipts | undefined;
  /** Returns a refusal while the stored consents may be outdated. No offer is shown then. */
  readonly consentsRefusal?: () => Promise<Refusal | undefined>;
  /** The catalogues adopted since the genesis. */
  readonly catalogues?: Pick<Catalogues, 'overlapBoundOf' | 'attributes'>;
  /** Present if the enterprise pays its subjects' gas. */
  readonly sponsor?: SponsorClient | undefined;
  /** Returns Unix time in milliseconds. */
  readonly now: () => number;
}

export const submitterOf = (address: string, { genesis }: RightsContext): { address: string; name?: string } => {
  const name = genesis.actors.find((actor) => actor.address === address)?.name;
  return { address, ...(name !== undefined && { name }) };
};
/** Returns each domain and usage that the manifest offers, with a subject's budget limit. */
export const scopesOf = ({ genesis, manifest, catalogues, policies }: RightsContext): readonly BudgetScope[] =>
  manifest.domains.flatMap(({ name, usages: offered }) => {
    const genesisBound = genesis.catalogue.domains.find((domain) => domain.name === name)?.overlapBound;
    const overlapBound = catalogues?.overlapBoundOf(name) ?? genesisBound ?? 1;
    const { policy } = policies?.newest ?? genesis;
    return offered.map((usage) => ({
      domain: name,
      usage,
      limit: vaultBudgetLimit({ usage, overlapBound }, { policy, manifest }),
    }));
  });

export const useShape = (use: SubjectUse, context: RightsContext): z.infer<typeof Uses>['uses'][number] => ({
  ...use,
  state: use.state === 'committed' ? 'committed' : 'reserved',
  submitter: submitterOf(use.submitter, context),
});
export const budgetsShape = (
  spendings: SubjectUses['spendings'],
  context: RightsContext,
): z.infer<typeof Uses>['budgets'] =>
  scopesOf(context).map(({ domain, usage, limit }) => {
    const charged = spendings.find((spending) => spending.usage === usage)!;
    return { domain, usage, limit: String(limit), reserved: String(charged.reserved), spent: String(charged.spent) };
  });

/** A Vault that takes part in joins also lists `matching` for somebody who has not decided yet. */
export const consentsShape = (
  consents: SubjectConsents['consents'],
  { manifest }: RightsContext,
): z.infer<typeof Consents>['consents'] => {
  const isUndecided = manifest.matching && !consents.some(({ usage }) => usage === 'matching');
  const listed: typeof consents = isUndecided
    ? [...consents, { usage: 'matching', granted: false } as const]
    : consents;
  return listed.map(({ granted, ...consent }) => ({ ...consent, state: granted ? 'granted' : 'revoked' }));
};
export const keysShape = (keys: readonly SubjectKey[]): z.infer<typeof Keys>['keys'] =>
  keys.map(({ publicKey, since }) => ({ publicKey, since: new Date(since).toISOString() }));
