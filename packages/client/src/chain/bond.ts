/** Reads an account's stake in one role (rule G3). */
import { parseChainInteger, type Ledger, type LedgerPoint } from './ledger.ts';

/** Amounts are in base units, and times in the chain's seconds. */
export interface Bond extends Readonly<Record<'bonded' | 'since' | 'unbonding' | 'ripensAt' | 'offences', bigint>> {
  readonly expelled: boolean;
}
export const readBond = async (ledger: Ledger, role: number, address: string, point: LedgerPoint): Promise<Bond> => {
  const fields = await ledger.view('staking::bond', [role, address], point);
  const at = (i: number): bigint => parseChainInteger(fields[i]);
  return {
    bonded: at(0),
    since: at(1),
    unbonding: at(2),
    ripensAt: at(3),
    offences: at(4),
    expelled: fields[5] === true,
  };
};
