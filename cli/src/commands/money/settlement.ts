/**
 * `settlement N` shows a batch's root, transaction and tasks, from the chain and from the masters
 * (rules P1-P4).
 */
import { connect, findGenesis, noChainError, withCurrentMasters } from '@scs/client/cluster';
import { chainUrlOf, ScsError, UsageError } from '@scs/client/core';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { CHAIN_OPTIONS, openLedger } from '../../money/money.ts';
import {
  batchNumberOf,
  settlementLines,
  toSettlementOutput,
  type SettlementSources,
} from '../../money/settlement-view.ts';
import { printerOf } from '../../shell/output.ts';

/** Reads the batch from the chain: null if it is not there, undefined if no node is configured. */
const onChain = async (invocation: Invocation<'contract'>, number: bigint): Promise<SettlementSources['chain']> => {
  if (!chainUrlOf(invocation)) return undefined;
  const { ledger } = await openLedger(invocation);
  await ledger.check();
  const batch = await ledger.batch(number);
  return batch ? { batch, transaction: await ledger.settlementTransaction(number) } : null;
};

const inCluster = async (
  invocation: Invocation<never, 'chain-only'>,
  number: bigint,
): Promise<Pick<SettlementSources, 'object' | 'tasks'>> => {
  if (invocation.flag('chain-only')) return { object: undefined, tasks: [] };
  const cluster = connect(invocation);
  const [object, tasks] = await Promise.all([
    cluster.settlement(`settlement-${number}`),
    cluster.tasks(cluster.namespace),
  ]);
  return { object, tasks };
};

export const settlement = defineCommand({
  usage: 'kubectl symphony group settlement NUMBER',
  about: `Asks the chain, if --chain-url names one, and the cluster: both sides side by side, exit code 1 if they differ. Names and states
are shown of the tasks in the namespace (-n).`,
  options: {
    'chain-only': { help: 'ask the chain alone' },
    ...CHAIN_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const [numberText] = invocation.positionals;
    if (!numberText) throw new UsageError('Which batch? kubectl symphony group settlement NUMBER.');
    const number = batchNumberOf(numberText);
    const print = printerOf(invocation, settlementLines);
    const genesis = invocation.flag('chain-only')
      ? undefined
      : await withCurrentMasters(invocation, (await findGenesis(invocation, () => connect(invocation))).genesis);
    if (genesis && !genesis.chain) throw noChainError();
    const [chain, cluster] = await Promise.all([onChain(invocation, number), inCluster(invocation, number)]);
    if (!chain && !cluster.object)
      throw new ScsError(
        'BatchUnknown',
        `There is no batch ${number}: ${chain === null ? 'the chain has not accepted it' : 'no --chain-url was given'}, and the cluster shows none.`,
      );
    const output = toSettlementOutput({ number, genesis, chain, ...cluster });
    print(output);
    if (output.differences.length > 0)
      throw new ScsError('SettlementDiffers', `Chain and masters differ: ${output.differences.join(', ')}.`);
  },
});
