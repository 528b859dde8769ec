/** Moves SYM into and out of the escrow that pays for tasks (rule K2). */
import type { ContractCall } from '@scs/client/cluster';
import { UsageError } from '@scs/client/core';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { requireFitForDeposit } from '../../money/fit-group.ts';
import { parseAmountArgument } from '../../money/money.ts';
import { transact, TRANSACTION_OPTIONS } from '../../money/transact.ts';

export const deposit = defineCommand({
  usage: 'kubectl symphony account deposit AMOUNT',
  about: `Moves AMOUNT SYM from the account into its escrow, from which settled tasks are charged. A debt is repaid first.`,
  options: TRANSACTION_OPTIONS,
  arguments: 1,
  run: (invocation) => {
    const [amount] = invocation.positionals;
    if (!amount) throw new UsageError('How much? kubectl symphony account deposit AMOUNT, in SYM.');
    const call: ContractCall = { name: 'escrow::deposit', args: [parseAmountArgument(amount)] };
    return transact(invocation, async ({ checkContracts, genesis }) => {
      const standing = await checkContracts();
      await requireFitForDeposit(invocation, await genesis(), standing);
      return [call];
    });
  },
});

const withdrawal = (invocation: Invocation<never, 'cancel'>): ContractCall => {
  const [amount] = invocation.positionals;
  const cancel = invocation.flag('cancel');
  if (cancel && amount) throw new UsageError('--cancel ends the whole withdrawal: give no AMOUNT beside it.');
  if (cancel) return { name: 'escrow::cancel_withdrawal', args: [] };
  return amount
    ? { name: 'escrow::request_withdrawal', args: [parseAmountArgument(amount)] }
    : { name: 'escrow::withdraw', args: [] };
};
export const withdraw = defineCommand({
  usage: `kubectl symphony account withdraw AMOUNT     asks: from now on AMOUNT can't be locked by new tasks
kubectl symphony account withdraw            collects a withdrawal whose delay has ended
kubectl symphony account withdraw --cancel   ends the request`,
  about:
    "The delay outlasts the longest task. A withdrawal expires if it isn't collected in time. No master is needed.",
  options: {
    cancel: { help: 'end the request' },
    ...TRANSACTION_OPTIONS,
  },
  arguments: 1,
  run: (invocation) => {
    const call = withdrawal(invocation);
    return transact(invocation, () => Promise.resolve([call]));
  },
});
