/** Caches the genesis policy and later certified versions outside the masters (rule G1). */
import { firstPolicy, type Genesis, type Policy, type PolicyRecord } from '@scs/protocol/governance';
import { decodeRecord } from '@scs/protocol/log';
import { MastersUnavailable, type MastersPort } from './masters-client.ts';

const READ_OPTIONS = { timeoutMs: 8_000 } as const;

type PolicySource = Pick<MastersPort, 'getLeaf' | 'generation'>;

/**
 * Reads each version once per generation of masters. A new generation needs a new read: after a
 * recovery from an old backup, a vote can give another policy the same number. Reading throws
 * MastersUnavailable.
 */
export class PolicyCache {
  readonly #known = new Map<number, Policy>();
  /** The generation in which each version was read. */
  readonly #readIn = new Map<number, bigint>();
  readonly #masters: PolicySource;
  readonly #first: PolicyRecord;
  #newest: PolicyRecord;
  /** The generation in which `#newest` was read. */
  #newestIn = 0n;

  constructor(genesis: Genesis, masters: PolicySource) {
    this.#masters = masters;
    this.#first = firstPolicy(genesis);
    this.#newest = this.#first;
    this.#known.set(genesis.policy.version, genesis.policy);
  }

  get newest(): PolicyRecord {
    return this.#newest;
  }
  of(version: number): Policy | undefined {
    return this.#known.get(version);
  }

  async learn(version: number): Promise<void> {
    const generation = this.#masters.generation?.() ?? 0n;
    if (this.#readIn.get(version) === generation) return;
    const record = await this.#read(version);
    if (!record) return;
    this.#known.set(version, record.policy);
    this.#readIn.set(version, generation);
    if (generation === this.#newestIn && version <= this.#newest.policy.version) return;
    this.#newest = record;
    this.#newestIn = generation;
  }
  async #read(version: number): Promise<PolicyRecord | undefined> {
    if (version === this.#first.policy.version) return this.#first;
    const leaf = await this.#masters.getLeaf(`policy/${version}`, READ_OPTIONS);
    return leaf && decodeRecord('policy', leaf.value);
  }
  async learnInForce(): Promise<void> {
    const leaf = await this.#masters.getLeaf('meta/', READ_OPTIONS);
    if (leaf) await this.learn(decodeRecord('meta', leaf.value).policyVersion);
  }
}

/** Fetches one policy version without a lasting cache. Throws MastersUnavailable. */
export const policyAt = async (
  masters: Pick<MastersPort, 'getLeaf'>,
  genesis: Genesis,
  version: number,
): Promise<Policy> => {
  const policies = new PolicyCache(genesis, masters);
  await policies.learn(version);
  const policy = policies.of(version);
  if (!policy) throw new MastersUnavailable(`policy version ${version}`, undefined);
  return policy;
};
