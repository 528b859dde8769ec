/**
 * The Vault's side of dividends (rule K6). Once an epoch's pot is fixed and all its tasks are
 * known, the Vault computes each producer's amount, stores the leaves, and sends only the root to
 * the masters. Every step can be repeated after a crash: leaves are computed once, and a root is
 * decided once. Producers get their proofs only from the Vault.
 */
import { createHmac } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { fromHex, signStatement } from '@scs/protocol/core';
import { dividendRate, economyOf, pointsOf, type DividendProofs, type Transfer } from '@scs/protocol/economy';
import { isPilot, type Genesis } from '@scs/protocol/governance';
import { decodeRecord, type PotRecord } from '@scs/protocol/log';
import type { VaultSpec } from '@scs/protocol/resources';
import { isTerminal, leavesUnderRoot, subjectsOfBand } from '@scs/protocol/rules';
import type { Logger } from '@scs/runtime';
import { certifiedTask } from '../masters/certified.ts';
import { saveReceiptRewards, saveVerdicts, rewardsOf } from '../receipts/tasks.ts';
import type { StatementSender } from '../masters/statements.ts';
import { contributionsTo } from './contributions.ts';
import { hasDividendLeaves, leavesOfAccount, promiseLeaves } from '../store/dividends/leaves.ts';
import {
  dividendRootFor,
  markPotEmpty,
  openEpochs,
  rootsWithoutTree,
  saveNoShare,
  saveRootNumber,
  saveTaskShare,
  sumOfShares,
  tasksWithoutShare,
} from '../store/dividends/tables.ts';
import { DividendTrees } from './trees.ts';

export interface DividendsOptions extends StatementSender {
  readonly genesis: Genesis;
  readonly manifest: Pick<VaultSpec, 'sizeBand'>;
  readonly log: Logger;
}
/** A producer's proofs for claiming, each with a receipt that the Vault signed. */
export interface ProducerEarnings extends DividendProofs {
  readonly receipts: readonly {
    readonly epoch: number;
    readonly number: bigint;
    readonly amount: bigint;
    readonly signature: string;
  }[];
}
const MAX_TASKS = 500;
/** The limit on roots per answer, which equals the contract's limit per claim. */
const MAX_ROOTS = 64;
const READ_OPTIONS = { timeoutMs: 10_000 } as const;

export class Dividends {
  readonly #options: DividendsOptions;
  readonly #trees: DividendTrees;
  constructor(options: DividendsOptions) {
    this.#options = options;
    this.#trees = new DividendTrees(options.store, (epoch) => this.#secret('dividends', epoch));
  }

  /**
   * Fetches the masters' new decisions, and publishes the complete epochs. Throws
   * MastersUnavailable and StoreError.
   */
  async runOnce(): Promise<void> {
    // Shares follow from records without noise, and a pilot's masters could invent a pot.
    if (isPilot(this.#options.genesis)) return;
    const { database } = this.#options.store;
    for (const task of await database.read((sql) => tasksWithoutShare(sql, MAX_TASKS))) await this.#fetchShare(task);
    for (const epoch of await database.read(openEpochs)) await this.#publish(epoch);
    for (const root of await database.read(rootsWithoutTree)) await this.#trees.save(root);
  }

  /** A task's share is in its certified record, once its batch is decided. */
  async #fetchShare(task: string): Promise<void> {
    const { store, masters } = this.#options;
    const record = await certifiedTask(masters, task, READ_OPTIONS);
    if (!record) return;
    const { dividend, batch, state, charge } = record;
    if (dividend) await store.database.write((sql) => saveTaskShare(sql, { task, ...dividend }));
    else if (batch !== undefined || (isTerminal(state) && charge === 0n))
      await store.database.write((sql) => saveNoShare(sql, task));
  }

  async #pot(epoch: number): Promise<PotRecord | undefined> {
    const { store, masters } = this.#options;
    const leaf = await masters.getLeaf(`pot/${epoch}/${store.vault}`, READ_OPTIONS);
    return leaf && decodeRecord('pot', leaf.value);
  }

  async #publish(epoch: number): Promise<void> {
    const { store, masters, log, genesisDigest } = this.#options;
    const pot = await this.#pot(epoch);
    if (pot?.total === undefined) return;
    if (pot.quality) await saveVerdicts(this.#options);
    if (pot.total === 0n)
      return store.database.write((sql) => saveReceiptRewards(sql, pot).then(() => markPotEmpty(sql, epoch)));
    const root = await this.#ensureRoot(epoch, { ...pot, total: pot.total });
    if (root === undefined) return;
    if (pot.root === undefined) {
      const statement = { vault: store.vault, epoch, root };
      const signature = signStatement(store.keys.signSeed, 'vault.dividends', genesisDigest, statement);
      const reply = await masters.submit({ type: 'vault.dividends', statement, signature });
      if (!reply.ok && reply.code !== 'AlreadyDecided')
        return log.warn({ epoch, code: reply.code }, 'the masters did not take the dividends');
    }
    const decided = pot.root === undefined ? await this.#pot(epoch) : pot;
    const number = decided?.number;
    if (decided?.root !== root || number === undefined)
      return log.error({ epoch }, 'other dividends of this Vault are decided: was its file restored without them?');
    await store.database.write((sql) => saveReceiptRewards(sql, pot).then(() => saveRootNumber(sql, epoch, number)));
    log.info({ epoch }, 'dividends are published');
  }

  /**
   * Returns the epoch's root, computing and storing it on the first call. Returns undefined while
   * some of its tasks are unknown.
   */
  async #ensureRoot(epoch: number, pot: PotRecord & { readonly total: bigint }): Promise<string | undefined> {
    const { store, genesis } = this.#options;
    const known = await store.database.read((sql) => dividendRootFor(sql, epoch));
    if (known) return known.root;
    if ((await store.database.read((sql) => sumOfShares(sql, epoch))) !== pot.amount) return undefined;
    // Only the size bands are read, and no policy version changes those.
    const bits = leavesUnderRoot(economyOf(genesis.policy)).toString(2).length - 1;
    const leaves = await this.#leaves(epoch, pot);
    const tree = await this.#trees.build(epoch, bits, leaves);
    const promised = { epoch, root: tree.root, bits };
    await promiseLeaves(store, promised, leaves);
    await this.#trees.save(promised, tree);
    return tree.root;
  }

  /** Returns each producer's dividend and reward as one leaf, and then those with rewards alone. */
  async #leaves(epoch: number, pot: PotRecord & { readonly total: bigint }): Promise<readonly Transfer[]> {
    const { store, genesis, manifest } = this.#options;
    const seed = this.#secret('dividend-rate', epoch);
    const shared = { amount: pot.amount, total: pot.total - (pot.quality?.earned ?? 0n) };
    const batches: (readonly { readonly account: string; readonly points: bigint }[])[] = [];
    let allPoints = 0n;
    for await (const producers of contributionsTo(store.database, epoch)) {
      const batch = producers.map((one) => ({ account: one.account, points: pointsOf(one, shared, seed) }));
      for (const { points } of batch) allPoints += points;
      batches.push(batch);
    }
    const subjects = subjectsOfBand(economyOf(genesis.policy), manifest.sizeBand);
    const amountOf = dividendRate(allPoints, shared, { subjects, seed });
    const rewarded = await store.database.read((sql) => rewardsOf(sql, pot));
    const rewards = new Map(rewarded.map(({ account, amount }) => [account, amount]));
    const leaves: Transfer[] = [];
    for (const batch of batches) {
      for (const { account, points } of batch) {
        const amount = amountOf(points) + (rewards.get(account) ?? 0n);
        rewards.delete(account);
        if (amount > 0n) leaves.push({ account, amount });
      }
      await setImmediate();
    }
    return leaves.concat(rewarded.filter(({ account }) => rewards.has(account)));
  }

  /** Derives an epoch's secret from a key that never leaves the Vault. */
  #secret(purpose: string, epoch: number): Buffer {
    return createHmac('sha256', fromHex(this.#options.store.keys.subjectKey))
      .update(`SCS::${purpose}::v1/${epoch}`)
      .digest();
  }

  /** Checks whether the account has any leaves in this Vault. */
  hasEarnings(account: string): Promise<boolean> {
    return this.#options.store.database.read((sql) => hasDividendLeaves(sql, account));
  }

  /**
   * Returns a producer's claims, newest first, each with a receipt. The caller must have
   * authenticated the producer.
   */
  async earnedBy(account: string): Promise<ProducerEarnings> {
    const { store, genesisDigest } = this.#options;
    const claims = [];
    const receipts = [];
    for (const leaf of await store.database.readOne((sql) => leavesOfAccount(sql, account, MAX_ROOTS))) {
      const { epoch, number } = leaf;
      const claim = await this.#trees.claimOf(leaf);
      const receipt = { vault: store.vault, epoch, number, account, amount: claim.amount };
      claims.push(claim);
      const signature = signStatement(store.keys.signSeed, 'vault.dividend-receipt', genesisDigest, receipt);
      receipts.push({ epoch, number, amount: claim.amount, signature });
    }
    return { account, claims, receipts };
  }
}
