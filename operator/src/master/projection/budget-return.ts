/**
 * Tells the submitter of a task that ran out of budget when it is replenished (rules B2, B4, C5).
 */
import type { Policy } from '@scs/protocol/governance';
import type { State } from '@scs/protocol/log';
import type { TaskRecord } from '@scs/protocol/task';
import { replenishEveryIn, replenishmentText, replenishmentTime } from '@scs/protocol/rules';

type Exhausted = Extract<NonNullable<TaskRecord['rejection']>, { readonly code: 'BudgetExhausted' }>;

const adviceFor = ({ usage, vault }: Exhausted, epoch: number, state: State, policy: Policy): string => {
  const record = state.get('epoch', String(epoch));
  const end = record && replenishmentTime(record, policy);
  const every = replenishEveryIn(state.get('vault', vault), usage);
  return [
    `Lower epsilon, or wait: budgets for ${usage} ${replenishmentText(epoch, policy)}${end ? `, at about ${new Date(end).toISOString().slice(0, 16)}Z` : ''}.`,
    ...(every > 1 ? [`Vault ${vault} follows only every ${every} times.`] : []),
  ].join(' ');
};

/** Adds the time of the next replenishment to a BudgetExhausted rejection, for display. */
export const withBudgetReturn = (record: TaskRecord, state: State, policy: Policy): TaskRecord => {
  const { rejection, epoch } = record;
  if (rejection?.code !== 'BudgetExhausted') return record;
  return { ...record, rejection: { ...rejection, advice: adviceFor(rejection, epoch, state, policy) } };
};
