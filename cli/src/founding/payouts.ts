/** Tells founders which of their terms for paying people would have no effect (rules K4, K6). */
import { economyOf } from '@scs/protocol/economy';
import type { Policy } from '@scs/protocol/governance';

const NO_DIGEST_KEY = `Warning: receipts earn no rewards until the policy has parse.digestKey. An enterprise runs
"openssl rand 32 > key; sha256sum key" and tells you only the digest. Write it into the group's file as
policy.parse.digestKey, or propose it later. See docs/guides/receipts.md#rewards.`;
const STAKE_BESIDE_PERIOD =
  'Warning: economy.stakes.producer is set, so each epoch is paid out alone, whatever economy.dividends.payout says.';

export const payoutWarnings = (policy: Policy): readonly string[] => {
  const { quality, stakes, dividends } = economyOf(policy);
  return [
    ...(quality.pot > 0n && policy.parse?.digestKey === undefined ? [NO_DIGEST_KEY] : []),
    ...(stakes.producer > 0n && dividends.payoutMs !== undefined ? [STAKE_BESIDE_PERIOD] : []),
  ];
};
