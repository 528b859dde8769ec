/** `account statement` lists the movements of an escrow, and what they paid for (rules K2, P3). */
import { hasClusterOption, readEscrowHistory } from '@scs/client/cluster';
import { UsageError } from '@scs/client/core';
import { DAY_MS, dayNumber } from '@scs/protocol/core';
import { defineCommand } from '../../shell/command.ts';
import { MONEY_OPTIONS, openAccount } from '../../money/money.ts';
import { readBatchContents, readNamespace } from '../../money/statement-sources.ts';
import { statementLines } from '../../money/statement-view.ts';
import { batchesToLookUp, statementOf, tasksPaidBy } from '../../money/statement.ts';
import { printerOf } from '../../shell/output.ts';

const secondsOfDay = (text: string | undefined): bigint | undefined => {
  if (text === undefined) return undefined;
  const day = dayNumber(text);
  if (day === undefined) throw new UsageError(`--since takes a day such as 2030-01-31, not ${text}.`);
  return BigInt((day * DAY_MS) / 1000);
};

export const statement = defineCommand({
  usage: 'kubectl symphony account statement [ADDRESS] [--since DAY]',
  about: `Lists the deposits, withdrawals and charges of an escrow, as far back as the chain's node keeps them. They add up to its
balance. The Tasks of one namespace name the charges, where -n, --context, --kubeconfig or $KUBECONFIG names a cluster.`,
  options: {
    since: { value: 'DAY', help: 'from this day on, in UTC' },
    'chain-only': { help: 'ask the chain alone' },
    ...MONEY_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const print = printerOf(invocation, statementLines);
    const sinceSeconds = secondsOfDay(invocation.text('since'));
    const { ledger, address } = await openAccount(invocation);
    // The chain is read first, so that the Tasks already name each batch that it has settled.
    const until = await ledger.check();
    const hasCluster = hasClusterOption(invocation) && !invocation.flag('chain-only');
    const objects = hasCluster ? await readNamespace(invocation) : undefined;
    const hints = tasksPaidBy(address, objects)
      .map(({ status }) => status?.settlement?.version ?? '')
      .filter((version) => /^\d+$/.test(version))
      .map(BigInt);
    const history = await readEscrowHistory(ledger, { address, until, sinceSeconds, hints });
    const sources = { address, history, objects };
    print(statementOf(sources, objects ? await readBatchContents(invocation, batchesToLookUp(sources)) : new Map()));
  },
});
