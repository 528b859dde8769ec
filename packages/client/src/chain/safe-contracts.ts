/** Checks the contracts before money goes in. A withdrawal or a claim never asks (G7). */
import { openRecoveryText, uncheckedMastersText, unsafeContractsText, type ContractReport } from '@scs/proto';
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
export const examineContracts = (ledger: Ledger, genesis: Genesis): Promise<ContractsStanding> =>
  ledger.read('the contracts', async (at) => {
    const report = await checkPublishedContracts({ ...at, genesis });
    if (report.faults.includes('code')) return report;
    const { open, rotations } = await readRecoveryActivity(at);
    return { ...report, recoveryRipensAt: open?.ripensAt, rotations };
  });

/** Throws ScsError unless the contracts are what the genesis promises. */
export const requireSafeContracts = async (ledger: Ledger, genesis: Genesis): Promise<ContractsStanding> => {
  const standing = await examineContracts(ledger, genesis);
  if (standing.faults.length > 0)
    throw new ScsError(
      'ContractsUnsafe',
      `${unsafeContractsText(standing.faults)} Withdraw what you have there, and tell the group's operators.`,
    );
  return standing;
};

/** As `requireSafeContracts`, and also throws unless the contracts obey known masters whom no recovery contests. */
export const requireFitToPayInto = async (ledger: Ledger, genesis: Genesis): Promise<ContractsStanding> => {
  const standing = await requireSafeContracts(ledger, genesis);
  const { recoveryRipensAt, uncheckedGeneration } = standing;
  if (recoveryRipensAt !== undefined)
    throw new ScsError('RecoveryOpen', `${openRecoveryText(recoveryRipensAt)} Pay in once the recovery has ended.`);
  if (uncheckedGeneration) throw new ScsError('ContractsUnsafe', uncheckedMastersText(uncheckedGeneration));
  return standing;
};
