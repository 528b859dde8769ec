import { expect, test } from 'vitest';
import { aRestorableStore } from '../../testing/restorable-store.ts';
import { readSubjectConsents } from './subject-view.ts';

test('C4, B8: each grant keeps its own notice when the volume is lost', async () => {
  const vault = await aRestorableStore();
  const grant = (notice?: string) =>
    vault.store.consent({ subject: 'ann', usage: 'marketing', state: 'granted', time: 5, notice });
  await grant('The first wording.');
  await grant('The second wording.');
  await vault.restore();
  await grant();
  const { history } = await readSubjectConsents(vault.store, 'ann');
  expect(history.map(({ notice }) => notice)).toEqual(['The first wording.', 'The second wording.', undefined]);
});
