import type { Reply } from '../api.ts';
import { sumOf } from '../format.ts';
import { hasOldPayouts } from '../rewards/amounts.ts';
import type { Money } from '../rewards/money.ts';
import { erasure as texts, rewards } from '../texts.ts';

/** Says what an erasure does to a person's money. */
export const erasureWarnings = (money: Money): string[] => {
  const { account, wallets = [], pending, deferred, published, wallet, terms } = money;
  const unpaid = sumOf(pending, deferred);
  if (!account) return [...(unpaid === 0n ? [] : [texts.forfeited(unpaid)]), texts.uncounted];
  const change = wallets.flatMap(({ activeAt }) => (activeAt ? [texts.endsChange(activeAt)] : []));
  if (!account.proved) return [...change, texts.typedAccount, texts.uncounted];
  // Only the chain knows which payouts she has collected, and a missing stake may halve later ones.
  const uncollected = wallet ? sumOf(pending, wallet.unpublished, wallet.collectable) : sumOf(pending, published);
  const isExact = wallet?.requiredStake === '0';
  const held = sumOf(wallet?.balance, wallet?.staked, wallet?.unstaking?.amount);
  return [
    ...change,
    uncollected > 0n && texts.uncollected(uncollected, isExact),
    held > 0n && texts.inWallet(held),
    uncollected + held > 0n && texts.staysYours,
    uncollected > 0n && terms && rewards.deadline(terms.claimSeconds),
    wallets.some(hasOldPayouts) && texts.formerWallets,
    texts.uncounted,
  ].filter((sentence) => typeof sentence === 'string');
};

/** Says what the erasure has found, so that nobody believes in one that deleted nothing. */
export const erasureOutcome = ({ erased, withoutRecords }: Reply<'erase'>): string => {
  if (!withoutRecords) return texts.done;
  return `${erased ? texts.onlyChoices : texts.nothingFound} ${texts.otherNames}`;
};
