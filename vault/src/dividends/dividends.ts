/**
 * The Vault's side of dividends (rule K6). Once an epoch's pot is fixed and all its tasks are
 * known, each producer's amount accrues. When the payout period closes, the Vault stores one leaf
 * for each account, and sends only the root to the masters. Every step can be repeated after a
 * crash: amounts are computed once, and a root is decided once. Only the Vault has the proofs.
 *
 * A pot is the masters' record of what this Vault's producers earned in one epoch. A payout period
 * spans one or more epochs. The pot of its first epoch lists them, and gets the period's root.
 */
import { createHmac } from 'node:crypto';
import { fromHex, signStatement } from '@scs/protocol/core';
import { economyOf, type DividendProofs } from '@scs/protocol/economy';
import { isPilot, type Genesis } from '@scs/protocol/governance';
import { decodeRecord, type PotRecord } from '@scs/protocol/log';
import type { VaultSpec } from '@scs/protocol/resources';
import { isTerminal, leavesUnderRoot } from '@scs/protocol/rules';
import type { Logger } from '@scs/runtime';
import { certifiedTask } from '../masters/certified.ts';
import { saveReceiptRewards } from '../receipts/rewards.ts';
import { saveVerdicts } from '../receipts/tasks.ts';
import type { StatementSender } from '../masters/statements.ts';
import { amountsOwed, type FixedPot } from './amounts-owed.ts';
import { readPayoutTerms, type PayoutTerms } from './payout-terms.ts';
import {
  accrue,
  accruedEpochs,
  markShown,
  pendingOfAccount,
  unpaidOf,
  type Unpaid,
} from '../store/dividends/accruals.ts';
import { walletOwner } from '../store/dividends/payout-accounts.ts';
import { payoutOf } from '../store/dividends/payout.ts';
import { activeOf, type PayoutAccount, type Wallets } from '../store/dividends/wallet-history.ts';
import { advanceWallets } from '../store/subjects/wallet-changes.ts';
import { subjectId } from '../store/subjects/subjects.ts';
import { hasDividendLeaves, leavesOfAccount, promiseLeaves, pruneLeaves } from '../store/dividends/leaves.ts';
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
  unprunedRoots,
} from '../store/dividends/tables.ts';
import { DividendTrees } from './trees.ts';

export interface DividendsOptions extends StatementSender {
  readonly genesis: Genesis;
  readonly manifest: Pick<VaultSpec, 'sizeBand' | 'retired'>;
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
  /** The `before` of the next page, if there is one. */
  readonly next?: bigint;
  /** The sum of the claims on all pages. */
  readonly published: bigint;
  readonly pending: bigint;
}
export interface PersonBalance extends Unpaid {
  readonly account?: PayoutAccount;
  readonly wallets: Wallets;
}
const isFixed = (pot: PotRecord | undefined): pot is FixedPot => pot?.total !== undefined;

const MAX_TASKS = 500;
/** A closed period waits this long for a task that the Vault lacks, as after a lost journal. */
const MISSING_TASK_MS = 7 * 86_400_000;
const READ_OPTIONS = { timeoutMs: 10_000 } as const;

export class Dividends {
  readonly #options: DividendsOptions;
  readonly #trees: DividendTrees;
  #terms: Promise<PayoutTerms | undefined> | undefined;
  constructor(options: DividendsOptions) {
    this.#options = options;
    this.#trees = new DividendTrees(options.store, (epoch) => this.#secret('dividends', epoch));
  }

  /**
   * Fetches the masters' new decisions, and publishes the closed periods. Throws
   * MastersUnavailable and StoreError.
   */
  async runOnce(): Promise<void> {
    this.#terms = undefined;
    await advanceWallets(this.#options.store);
    // Shares follow from records without noise, and a pilot's masters could invent a pot.
    if (isPilot(this.#options.genesis)) return;
    const { database } = this.#options.store;
    for (const task of await database.read((sql) => tasksWithoutShare(sql, MAX_TASKS))) await this.#fetchShare(task);
    for (const epoch of await database.read(openEpochs)) await this.#advance(epoch);
    await this.#prune();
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

  /** Accrues the payout period that an epoch belongs to, and publishes it once it is closed. */
  async #advance(epoch: number): Promise<void> {
    const epochPot = await this.#pot(epoch);
    const first = epochPot?.paidWith === undefined ? epochPot : await this.#pot(epochPot.paidWith);
    if (!isFixed(first)) return;
    if (first.total === 0n) {
      await saveVerdicts(this.#options);
      return this.#options.store.database.write(async (sql) => {
        await saveReceiptRewards(sql, first);
        await markPotEmpty(sql, epoch);
      });
    }
    const isComplete = await this.#accrue(first);
    const isClosed = !first.period || first.period.closedAt !== undefined;
    if (isComplete && isClosed) await this.#publish(first);
  }

  /**
   * Accrues the amounts of each epoch of a period, and then stores its receipts' rewards for
   * display. Returns false while some tasks of the period's pots are unknown.
   */
  async #accrue(first: FixedPot): Promise<boolean> {
    const { store } = this.#options;
    const accrued = await store.database.read((sql) => accruedEpochs(sql, first.epoch));
    const root = await store.database.read((sql) => dividendRootFor(sql, first.epoch));
    let isComplete = true;
    for (const epoch of first.period?.epochs ?? [first.epoch]) {
      const areRewardsShown = accrued.get(epoch) === true;
      if (areRewardsShown) continue;
      const pot = epoch === first.epoch ? first : await this.#pot(epoch);
      if (!isFixed(pot)) return false;
      if (pot.quality) await saveVerdicts(this.#options);
      if (!root && !accrued.has(epoch)) {
        if (await this.#awaitsTasks(pot, first.period?.closedAt)) {
          isComplete = false;
          continue;
        }
        const amounts = await amountsOwed(this.#options, pot, this.#secret('dividend-rate', pot.epoch));
        await accrue(store, epoch, first.period ? first.epoch : undefined, amounts);
      }
      await store.database.write(async (sql) => {
        await saveReceiptRewards(sql, pot);
        await markShown(sql, epoch);
      });
    }
    return isComplete;
  }

  /**
   * Whether to wait for tasks whose shares are still missing from the pot. One lost task must not
   * hold back a whole period for good.
   */
  async #awaitsTasks({ epoch, amount }: FixedPot, closedAt: number | undefined): Promise<boolean> {
    const { store, masters, log } = this.#options;
    const knownShares = await store.database.read((sql) => sumOfShares(sql, epoch));
    if (knownShares === amount) return false;
    if (closedAt === undefined) return true;
    // A run fetches a limited number of shares, so the missing ones may be in its backlog.
    const backlog = await store.database.read((sql) => tasksWithoutShare(sql, MAX_TASKS));
    if (backlog.length === MAX_TASKS) return true;
    const meta = await masters.getLeaf('meta/', READ_OPTIONS);
    if (!meta || decodeRecord('meta', meta.value).epochStart < closedAt + MISSING_TASK_MS) return true;
    log.warn({ epoch }, 'this Vault lacks tasks of an epoch, so their dividends will roll over');
    return false;
  }

  /** Submits a period's root unless one is decided, and stores the number that it was given. */
  async #publish(pot: FixedPot): Promise<void> {
    const { store, masters, log, genesisDigest } = this.#options;
    const { epoch } = pot;
    const root = await this.#ensureRoot(epoch, (pot.period ?? pot).total);
    if (pot.root === undefined) {
      const statement = { vault: store.vault, epoch, root };
      const signature = signStatement(store.keys.signSeed, 'vault.dividends', genesisDigest, statement);
      const reply = await masters.submit({ type: 'vault.dividends', statement, signature });
      if (!reply.ok && reply.code === 'NotDue') return log.info({ epoch }, 'dividends wait for their settlement');
      if (!reply.ok && reply.code !== 'AlreadyDecided')
        return log.warn({ epoch, code: reply.code }, 'the masters did not take the dividends');
    }
    const decided = pot.root === undefined ? await this.#pot(epoch) : pot;
    const number = decided?.number;
    if (decided?.root !== root || number === undefined)
      return log.error({ epoch }, 'other dividends of this Vault are decided: was its file restored without them?');
    await store.database.write((sql) => saveRootNumber(sql, epoch, number));
    log.info({ epoch }, 'dividends are published');
  }

  /** Returns the root of the period from this epoch, which the first call computes and stores. */
  async #ensureRoot(epoch: number, total: bigint): Promise<string> {
    const { store, genesis } = this.#options;
    const known = await store.database.read((sql) => dividendRootFor(sql, epoch));
    if (known) return known.root;
    // The tree's depth is the base-2 logarithm of its size. Only the size bands are read, and no
    // policy version changes those.
    const bits = leavesUnderRoot(economyOf(genesis.policy)).toString(2).length - 1;
    const { leaves, ...rest } = await payoutOf(store.database, epoch, total);
    const tree = await this.#trees.build(epoch, bits, leaves);
    const promised = { epoch, root: tree.root, bits };
    await promiseLeaves(store, promised, leaves, rest);
    await this.#trees.save(promised, tree);
    return tree.root;
  }

  /**
   * Deletes the leaves of the roots that have rolled over, which means that their unclaimed money
   * went into later pots. An expired root still pays until then, so the masters' record decides,
   * and not the Vault's clock.
   */
  async #prune(): Promise<void> {
    const { store, masters } = this.#options;
    const roots = await store.database.read(unprunedRoots);
    if (roots.length === 0) return;
    const leaf = await masters.getLeaf('economy/', READ_OPTIONS);
    const rolledOver = leaf && decodeRecord('economy', leaf.value).rolledOver;
    if (!rolledOver) return;
    for (const { epoch, number } of roots)
      if (number! >= rolledOver.from && number! < rolledOver.to)
        await store.database.write((sql) => pruneLeaves(sql, epoch));
  }

  /** Derives an epoch's secret from a key that never leaves the Vault. */
  #secret(purpose: string, epoch: number): Buffer {
    return createHmac('sha256', fromHex(this.#options.store.keys.subjectKey))
      .update(`SCS::${purpose}::v1/${epoch}`)
      .digest();
  }

  /** Checks whether the account has any leaves or pending earnings in this Vault. */
  hasEarnings(account: string): Promise<boolean> {
    return this.#options.store.database.read(
      async (sql) => (await hasDividendLeaves(sql, account)) || (await pendingOfAccount(sql, account)) > 0n,
    );
  }

  /** Asks the masters at most once between two runs. Returns undefined if none answers. */
  terms(): Promise<PayoutTerms | undefined> {
    const { masters, genesis, manifest } = this.#options;
    this.#terms ??= readPayoutTerms(masters, genesis, manifest.retired).catch(() => undefined);
    return this.#terms;
  }

  ofPerson(subject: string): Promise<PersonBalance> {
    return this.#options.store.database.read(async (sql) => {
      const id = await subjectId(sql, subject);
      if (id === undefined) return { pending: 0n, held: 0n, deferred: 0n, lapsed: 0n, wallets: [] };
      const owner = await walletOwner(sql, id);
      const active = activeOf(owner.wallets);
      return {
        ...(active && { account: { address: active.address, proved: active.proved } }),
        ...(await unpaidOf(sql, owner)),
        wallets: owner.wallets,
      };
    });
  }

  /**
   * Returns a producer's claims, newest first, each with a receipt. The caller must have
   * authenticated the producer.
   */
  async earnedBy(
    account: string,
    { before, limit = Infinity }: { readonly before?: bigint; readonly limit?: number } = {},
  ): Promise<ProducerEarnings> {
    const { store, genesisDigest } = this.#options;
    const { leaves, pending } = await store.database.read(async (sql) => ({
      leaves: await leavesOfAccount(sql, account),
      pending: await pendingOfAccount(sql, account),
    }));
    const older = leaves.filter(({ number }) => before === undefined || number < before);
    // A held payout can give an account a second leaf under one root. A page keeps them together.
    const page = older.filter(({ number }, i) => i < limit || number === older[limit - 1]?.number);
    const claims = [];
    const receipts = [];
    for (const leaf of page) {
      const { epoch, number } = leaf;
      const claim = await this.#trees.claimOf(leaf);
      const receipt = { vault: store.vault, epoch, number, account, amount: claim.amount };
      claims.push(claim);
      const signature = signStatement(store.keys.signSeed, 'vault.dividend-receipt', genesisDigest, receipt);
      receipts.push({ epoch, number, amount: claim.amount, signature });
    }
    const published = leaves.reduce((sum, { amount }) => sum + amount, 0n);
    return {
      account,
      claims,
      receipts,
      published,
      pending,
      ...(older.length > page.length && { next: claims.at(-1)!.number }),
    };
  }
}
