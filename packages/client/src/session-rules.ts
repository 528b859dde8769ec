/** Caches a group's rules in force, its catalogue and its policy, for one session. */
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { ScsError } from './errors.ts';
import { findGenesis } from './genesis/find-genesis.ts';
import { rulesInForce, type RulesInForce } from './governance/in-force.ts';
import { connect } from './kube/client.ts';
import type { Settings } from './settings.ts';

export interface Rules extends RulesInForce {
  readonly genesis: Genesis;
}

export type RulesReader = (settings: Settings, genesis: Genesis) => Promise<RulesInForce>;

/**
 * Keeps the last known policy if the new reading of the same group has an older version. This
 * happens when only the request for the policy fails, because the reader then falls back to the
 * policy of the genesis.
 */
const withNewerPolicy = (rules: Rules, last: Rules): Rules => {
  const hasGoneBack =
    rules.policy.version < last.policy.version && genesisDigest(rules.genesis) === genesisDigest(last.genesis);
  return hasGoneBack ? { ...rules, policy: last.policy } : rules;
};

export class RulesCache {
  readonly #settings: Settings;
  readonly #readInForce: RulesReader;
  /** The last rules that were known to be in force. */
  #lastCurrent: Rules | undefined;
  #cached: { readonly at: number; readonly rules: Promise<Rules> } | undefined;

  constructor(settings: Settings, readInForce: RulesReader = rulesInForce) {
    this.#settings = settings;
    this.#readInForce = readInForce;
  }

  get(maxAgeMs: number): Promise<Rules> {
    const now = this.#settings.now().getTime();
    if (!this.#cached || now - this.#cached.at > maxAgeMs) this.#cached = { at: now, rules: this.#read() };
    return this.#cached.rules;
  }

  /** While the cluster is unreachable, its last rules apply, or else those of the genesis. */
  async #read(): Promise<Rules> {
    const last = this.#lastCurrent;
    // With rules to fall back on, a failed request needs no warning.
    const settings = last ? { ...this.#settings, err: () => undefined } : this.#settings;
    let rules: Rules | undefined;
    try {
      const { genesis } = await findGenesis(settings, () => connect(settings));
      rules = { genesis, ...(await this.#readInForce(settings, genesis)) };
      if (last) rules = withNewerPolicy(rules, last);
      if (!rules.isCurrent) return last ?? rules;
      this.#lastCurrent = rules;
      return rules;
    } catch (error) {
      if (last && error instanceof ScsError) return last;
      throw error;
    } finally {
      // Until current rules have been read once, the next call tries again.
      if (!rules?.isCurrent && !last) this.#cached = undefined;
    }
  }
}
