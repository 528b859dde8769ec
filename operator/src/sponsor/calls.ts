/** The only calls whose gas the sponsor pays, and the conditions of each (rules K5, K6). */
import { dividendCalls, type AssessedClaim, type Bond, type ContractCall } from '@scs/client/cluster';
import { stakeRoles, type WalletAction } from '@scs/protocol/economy';
import { SponsorError } from './refusal.ts';

/** Amounts are in base units of SYM. */
export interface CallContext {
  readonly dividends: readonly AssessedClaim[];
  readonly bond: Pick<Bond, 'bonded'>;
  readonly requiredStake: bigint;
  readonly minimum: bigint;
  /** The address of SYM's metadata object. */
  readonly asset: string;
}

export const payoutOf = (dividends: readonly AssessedClaim[]): bigint =>
  dividends.reduce((sum, { pays }) => sum + pays, 0n);

const requireMinimum = (amount: bigint, minimum: bigint): void => {
  if (amount === 0n || amount < minimum) throw new SponsorError('BelowSponsorMinimum', 'the amount is too small');
};

/**
 * Returns the contract call for a wallet action. Throws SponsorError. Whatever the contracts would
 * refuse is found later, when the call is simulated.
 */
export const callFor = (
  asked: WalletAction,
  { dividends, bond, requiredStake, minimum, asset }: CallContext,
): ContractCall => {
  const { producer } = stakeRoles;
  switch (asked.action) {
    case 'collect': {
      requireMinimum(payoutOf(dividends), minimum);
      const open = dividends.filter(({ state }) => state === 'claimable').map(({ claim }) => claim);
      // One transaction may not hold them all, and the oldest expire first.
      return dividendCalls(open.toSorted((a, b) => Number(a.number - b.number)))[0]!;
    }
    case 'send':
      requireMinimum(BigInt(asked.amount), minimum);
      return {
        address: '0x1',
        name: 'primary_fungible_store::transfer',
        typeArguments: ['0x1::fungible_asset::Metadata'],
        args: [asset, asked.to, BigInt(asked.amount)],
      };
    case 'stake':
      if (bond.bonded >= requiredStake) throw new SponsorError('TransactionRefused', 'more stake would earn nothing');
      return { name: 'staking::stake', args: [producer, requiredStake - bond.bonded] };
    case 'unstake':
      return { name: 'staking::request_unbond', args: [producer, bond.bonded] };
    case 'withdraw':
      return { name: 'staking::withdraw', args: [producer] };
  }
};
