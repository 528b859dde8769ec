/** A sponsor on a fake chain. It pays for three transactions of Ann, and 10,000 octas a day. */
import { onTestFinished } from 'vitest';
import { fromHex, sign } from '@scs/protocol/core';
import { dividendProofsJson, type WalletAction } from '@scs/protocol/economy';
import { digestOf, testKey } from '@scs/protocol/testing/keys.ts';
import { Quotas } from '../quotas.ts';
import { Sponsor } from '../sponsor.ts';
import { FakeLedger } from './fake-ledger.ts';

export const ANN = testKey('ann');
export const PAYER = testKey('sponsor');
const person = digestOf('ann');

export const signatureOn = ({ message }: { message: string }, { seed, publicKey } = ANN) => ({
  person,
  publicKey,
  signature: sign(seed, fromHex(message)),
});

export const aSponsor = ({ file = ':memory:', minimum = 100n, octasPerDay = 10_000n } = {}) => {
  const ledger = new FakeLedger(ANN.address);
  const quotas = new Quotas(file, { transactionsPerYear: 3, octasPerDay }, () => 0);
  onTestFinished(() => quotas[Symbol.dispose]());
  const sponsor = new Sponsor({ ledger, seed: PAYER.seed, quotas, minimum });
  const owner = () => ({
    person,
    proofs: dividendProofsJson({ account: ANN.address, claims: ledger.claims }),
    requiredStake: '600',
  });
  const prepare = (asked: WalletAction = { action: 'withdraw' }) => sponsor.prepare({ ...owner(), asked });
  return { sponsor, ledger, quotas, owner, prepare, wallet: () => sponsor.wallet(owner()) };
};
