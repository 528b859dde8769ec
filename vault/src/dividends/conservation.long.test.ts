/** Holds a Vault's earnings against a plain model, through random histories (K4, K6, C4, B8). */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { hex } from '@scs/protocol/core';
import { decodeDividendRoot, dividendKey, dividendLeaf, rootFromPath } from '@scs/protocol/economy';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { OURS } from '../testing/a-group.ts';
import { aPayingVault, CAP, EPOCH_POT, SHARE, type PayingVault } from '../testing/a-paying-vault.ts';

const PEOPLE = ['ann', 'ben', 'cem'];
const ACCOUNTS = [0, 1, 2, 3].map((i) => testKey(`account ${i}`).address);
const sum = (amounts: Iterable<bigint>): bigint => [...amounts].reduce((a, b) => a + b, 0n);
const add = (to: Map<string, bigint>, key: string, amount: bigint): void =>
  void to.set(key, (to.get(key) ?? 0n) + amount);

interface Person {
  account?: string;
  hasRecords: boolean;
  uploads: bigint;
  pending: bigint;
  lapsed: bigint;
}
/** Gives each person with records one share, and at most the cap. */
class Model {
  readonly people = new Map<string, Person>();
  readonly paid = new Map<string, bigint>();
  readonly owedToErased = new Map<string, bigint>();
  /** Promised to nobody, so it rolls over. */
  rest = 0n;
  /** The receipts that were scored in the open epoch, also those of erased people. */
  uploads = 0n;

  erase(name: string): void {
    const { account, pending } = this.people.get(name)!;
    if (account) add(this.owedToErased, account, pending);
    else this.rest += pending;
    this.people.delete(name);
  }
  closeEpoch(): void {
    this.rest += EPOCH_POT + (this.uploads > 0n ? 6_000n : 0n);
    for (const person of this.people.values()) {
      const reward = person.uploads === 0n ? 0n : (9_000n * person.uploads) / this.uploads;
      const earned = (person.hasRecords ? SHARE : 0n) + (reward < CAP ? reward : CAP);
      person.pending += earned;
      person.uploads = 0n;
      this.rest -= earned;
    }
    this.uploads = 0n;
  }
  payOut(): void {
    for (const [account, amount] of this.owedToErased) add(this.paid, account, amount);
    this.owedToErased.clear();
    for (const person of this.people.values()) {
      if (person.account) add(this.paid, person.account, person.pending);
      else {
        person.lapsed += person.pending;
        this.rest += person.pending;
      }
      person.pending = 0n;
    }
  }
}

const step = fc.record({
  kind: fc.constantFrom('upload', 'upload', 'upload', 'upload', 'account', 'account', 'erase', 'restore'),
  name: fc.constantFrom(...PEOPLE),
  account: fc.constantFrom(...ACCOUNTS),
});
const history = fc.array(fc.array(step, { minLength: 2, maxLength: 5 }), { minLength: 6, maxLength: 6 });

const take = async (
  vault: PayingVault,
  model: Model,
  { kind, name, account }: Record<'kind' | 'name' | 'account', string>,
): Promise<void> => {
  if (kind === 'restore') {
    await vault.restore();
    // The server does this before a subject's request.
    for (const known of model.people.keys()) await vault.store.recall(known);
    return;
  }
  if (!model.people.has(name)) {
    await vault.join(name);
    model.people.set(name, { hasRecords: false, uploads: 0n, pending: 0n, lapsed: 0n });
  }
  const person = model.people.get(name)!;
  if (kind === 'upload') {
    await vault.keep(name);
    await vault.receipts.sendDueBatches();
    person.hasRecords = true;
    person.uploads += 1n;
    model.uploads += 1n;
  } else if (kind === 'account') {
    await vault.prove(name, account);
    person.account = account;
  } else {
    await vault.store.erase(name);
    model.erase(name);
  }
};

const compare = async ({ dividends, world, manifest }: PayingVault, model: Model): Promise<void> => {
  let paidOrOwed = 0n;
  for (const account of [...ACCOUNTS, manifest.enterprise]) {
    const { claims, published, pending } = await dividends.earnedBy(account);
    expect(published).toBe(model.paid.get(account) ?? 0n);
    paidOrOwed += published + pending;
    for (const { number, index, amount, path } of claims) {
      const { root, count } = decodeDividendRoot(world.state.map.get(dividendKey(number))!);
      expect(hex(rootFromPath(index, Number(count), dividendLeaf({ account, amount }), path)!)).toBe(root);
    }
  }
  for (const [name, { account, pending, lapsed }] of model.people) {
    expect(await dividends.ofPerson(name)).toEqual({
      pending,
      lapsed,
      account: account && { address: account, proved: true },
    });
    if (!account) paidOrOwed += pending;
  }
  const pots = Array.from({ length: world.state.must('meta').epoch }, (_, epoch) =>
    world.state.must('pot', `${epoch}/${OURS}`),
  );
  expect(sum(pots.map(({ total }) => total!))).toBe(paidOrOwed + model.rest);
  for (const [number, under] of Map.groupBy(pots, (pot) => pot.number))
    if (number !== undefined)
      expect(decodeDividendRoot(world.state.map.get(dividendKey(number))!).total).toBe(
        sum(under.map(({ total }) => total!)),
      );
};

test.each([1, 2, 3])(
  'with payouts every %i epochs, each pot is paid, owed or left to roll over, and nobody exceeds one share',
  { timeout: 600_000 },
  (payoutEpochs) =>
    fc.assert(
      fc.asyncProperty(history, async (epochs) => {
        const vault = await aPayingVault(payoutEpochs > 1 ? { payoutEpochs } : {});
        const model = new Model();
        for (const [epoch, steps] of epochs.entries()) {
          for (const one of steps) await take(vault, model, one);
          await vault.closeEpoch();
          model.closeEpoch();
          if ((epoch + 1) % payoutEpochs === 0) model.payOut();
          await compare(vault, model);
        }
      }),
      { seed: payoutEpochs, numRuns: 1, endOnFailure: true },
    ),
);
