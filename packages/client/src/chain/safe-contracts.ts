/** Checks the contracts before money goes in. A withdrawal or a claim never asks (G7). */
import {
  CODE_NOT_COMPARED,
  openRecoveryText,
  uncheckedMastersText,
  unsafeContractsText,
  type ContractReport,
} from '@scs/proto';
import { checkPublishedContracts, readRecoveryActivity } from '@scs/proto/aptos';
import type { Genesis } from '@scs/protocol/governance';
import { ScsError } from '../errors.ts';
import type { Ledger } from './ledger.ts';

export interface ContractsStanding extends ContractReport {
  /** Present while a recovery is open. It is in seconds of chain time. */
  readonly recoveryRipensAt?: number | undefined;
  /** How often the recovery keys have named successors. */
  readonly rotations?: number;
}

/** Throws ScsError if the check can't be made. */
export const examineContracts = (ledger: Ledger, genesis: Genesis | undefined): Promise<ContractsStanding> =>
  ledger.read('the contracts', async (at) => {
    const report = await checkPublishedContracts({ ...at, genesis });
    if (report.faults.includes('code')) return report;
    const { open, rotations } = await readRecoveryActivity(at);
    return { ...report, recoveryRipensAt: open?.ripensAt, rotations };
  });

/**
 * Throws ScsError unless the contracts pass. `warn` hears of whatever was not checked. `codeDoubts`
 * are the warnings for code that no release's build can vouch for.
 */
export const requireSafeContracts = async (
  ledger: Ledger,
  genesis: Genesis | undefined,
  warn: (line: string) => void,
  codeDoubts: readonly string[] = [CODE_NOT_COMPARED],
): Promise<void> => {
  const { faults, isCodeCompared, recoveryRipensAt, uncheckedGeneration } = await examineContracts(ledger, genesis);
  if (faults.length > 0)
    throw new ScsError(
      'ContractsUnsafe',
      `${unsafeContractsText(faults)} Withdraw what you have there, and tell the group's operators.`,
    );
  if (!genesis)
    warn(
      "Warning: without the genesis file, the contracts' masters, recovery keys, delays and supply were not checked.",
    );
  if (uncheckedGeneration) warn(`Warning: ${uncheckedMastersText(uncheckedGeneration)}`);
  if (!isCodeCompared) for (const doubt of codeDoubts) warn(`Warning: ${doubt}`);
  if (recoveryRipensAt !== undefined) warn(`Warning: ${openRecoveryText(recoveryRipensAt)}`);
};
