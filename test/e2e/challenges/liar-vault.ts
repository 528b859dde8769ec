/**
 * A Vault that withholds the inputs of the task `withheld-by-NAMESPACE` from a review. It replaces
 * `open-slice.ts` in a test image.
 */
import { certifiedTask } from '../../../vault/src/masters/certified.ts';
import { openSlice as honest } from '../../../vault/src/tasks/open-slice.ts';

export * from '../../../vault/src/tasks/open-slice.ts';

export const openSlice: typeof honest = async (task, sealKey, context, options) => {
  const record = await certifiedTask(context.masters, task);
  return record?.state === 'challenged' && record.name === `withheld-by-${context.store.vault.split('/')[0]}`
    ? { ok: false, refusal: { code: 'InputsGone', message: 'they were mislaid' } }
    : honest(task, sealKey, context, options);
};
