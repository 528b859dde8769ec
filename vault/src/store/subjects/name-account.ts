/** Sets the account to which a subject is paid (rule K6). */
import type { Sql } from '../database/database.ts';
import { savePayoutAccount, type PayoutAccount } from '../dividends/payout-accounts.ts';
import { appendEntries, appendJournal } from '../journaling/table.ts';
import { updateAliases, WITHOUT_ALIAS } from './aliases.ts';
import { enrolOne } from './subjects.ts';

/** Enrols the subject too, if they are unknown. */
export const namePayoutAccount = async (
  sql: Sql,
  name: string,
  account: PayoutAccount,
  subjectKey: string,
): Promise<void> => {
  const { id: subject, accounts } = await enrolOne(sql, name, subjectKey);
  await savePayoutAccount(sql, { subject, ...account });
  await appendJournal(sql, 'payout-account', { accounts, subject, ...account });
  await appendEntries(sql, 'aliases', updateAliases(sql, subjectKey, `FROM ${WITHOUT_ALIAS} WHERE id = ${subject}`));
};
