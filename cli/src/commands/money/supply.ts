/** `supply` shows where all SYM is, and checks that it adds up (rules K7, K9). */
import { ScsError } from '@scs/client/core';
import { defineCommand } from '../../shell/command.ts';
import { CHAIN_OPTIONS, openLedger } from '../../money/money.ts';
import { readSupply, toSupplyOutput, supplyLines } from '../../money/supply-view.ts';
import { printerOf } from '../../shell/output.ts';

export const supply = defineCommand({
  usage: 'kubectl symphony group supply',
  about: `Reads every part at one ledger version and checks rule K9. Exit code 1 if a line fails. Needs no key. With --contract in place
of a genesis, the first supply is compared with nothing, and its line is left out.`,
  options: CHAIN_OPTIONS,
  run: async (invocation) => {
    const print = printerOf(invocation, supplyLines);
    const { ledger, found } = await openLedger(invocation);
    const output = toSupplyOutput(await readSupply(ledger), found?.genesis);
    print(output);
    const failed = output.checks.filter(({ holds }) => !holds);
    if (failed.length > 0)
      throw new ScsError(
        'SupplyInconsistent',
        `${failed.length} of ${output.checks.length} checks failed: ${failed.map((c) => c.name).join(', ')}.`,
      );
  },
});
