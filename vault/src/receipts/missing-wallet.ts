/** Warns a person who keeps a receipt and has no wallet. */
import type { Receipt } from '../rights-api/receipts-api.ts';
import type { Sql } from '../store/database/database.ts';
import { payoutAccountOf } from '../store/dividends/payout-accounts.ts';

const NO_WALLET = {
  code: 'AccountMissing',
  message:
    'You have no wallet, so what you earn may never be paid. Set one with PUT /v1/account before the next payout.',
} as const;

/** A page makes a wallet before the first receipt, but an app may not. */
export const missingWalletWarning = async (sql: Sql, subject: bigint): Promise<Receipt['warning']> =>
  (await payoutAccountOf(sql, subject)) ? undefined : NO_WALLET;
