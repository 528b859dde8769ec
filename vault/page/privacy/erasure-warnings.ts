import { sumOf } from '../format.ts';
import type { Money } from '../rewards/money.ts';
import { erasure as texts, rewards } from '../texts.ts';

/** Says what an erasure does to a person's money. */
export const erasureWarnings = ({ account, pending, published, wallet, terms }: Money): string[] => {
  if (!account) return [...(pending === '0' ? [] : [texts.forfeited(pending)]), texts.uncounted];
  if (!account.proved) return [texts.typedAccount, texts.uncounted];
  // Only the chain knows which payouts she has collected, and a missing stake may halve later ones.
  const uncollected = wallet ? sumOf(pending, wallet.unpublished, wallet.collectable) : sumOf(pending, published);
  const isExact = wallet?.requiredStake === '0';
  const held = sumOf(wallet?.balance, wallet?.staked, wallet?.unstaking?.amount);
  return [
    uncollected > 0n && texts.uncollected(uncollected, isExact),
    held > 0n && texts.inWallet(held),
    uncollected + held > 0n && texts.staysYours,
    uncollected > 0n && terms && rewards.deadline(terms.claimSeconds),
    texts.uncounted,
  ].filter((sentence) => typeof sentence === 'string');
};
