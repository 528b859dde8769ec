/** Writes the records that budgets depend on straight into a state, without running any task. */
import type { Policy, Usage } from '../../governance/policy.ts';
import type { PolicyRecord } from '../../governance/proposal.ts';
import type { OdometerRecord, Records, State, VaultRecord } from '../../log/state.ts';
import { joinedIndex, offeringIndex } from '../../rules/common/domain-index.ts';
import { Draft } from '../../rules/common/draft.ts';
import { initialState } from '../../rules/genesis-state.ts';
import { aGenesis, GENESIS_TIME } from '../genesis.ts';
import { anOffer } from '../statements.ts';

export const DOMAIN = 'retail.purchase';

export const limitsOf = (given: Partial<Record<Usage, bigint>>): Record<Usage, bigint> => ({
  personal: 0n,
  marketing: 0n,
  analytics: 0n,
  training: 0n,
  ...given,
});

let founded: State | undefined;

export class BudgetState extends Draft {
  constructor(meta: Partial<Records['meta']> = {}) {
    founded ??= initialState(aGenesis());
    super(founded);
    this.put('meta', '', { ...this.must('meta'), ...meta });
  }

  /** Adds a Vault of `DOMAIN`, which offers marketing and analytics. */
  vault(name: string, changes: Partial<VaultRecord> = {}): this {
    this.put('vault', name, { ...anOffer(name), registeredAt: 1n, ...changes });
    const indexes = [joinedIndex(DOMAIN), ...(changes.removedAt === undefined ? [offeringIndex(DOMAIN)] : [])];
    for (const index of indexes) this.put('index', index, [...(this.get('index', index) ?? []), name]);
    return this;
  }
  odometer(vault: string, record: Partial<OdometerRecord>, usage: Usage = 'marketing', domain = DOMAIN): this {
    this.put('odometer', `${vault}/${usage}/${domain}`, { reserved: 0n, spent: 0n, byActor: {}, epoch: 0, ...record });
    return this;
  }
  replenished(count: number, usage: Usage = 'marketing'): this {
    this.put('replenishment', usage, { count, epoch: 0 });
    return this;
  }
  /** Puts the policy in force as the next version. */
  voted(policy: Policy, record: Partial<PolicyRecord> = {}): this {
    const meta = this.must('meta');
    const version = meta.policyVersion + 1;
    const adopted = { policy: { ...policy, version }, epoch: 0, time: GENESIS_TIME, proposals: [] };
    this.put('policy', String(version), { ...adopted, ...record });
    this.put('meta', '', { ...meta, policyVersion: version });
    return this;
  }
}
