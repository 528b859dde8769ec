import { expect, test } from 'vitest';
import { recordedFile } from '../testing/recorded.ts';
import { settingsWith } from '../testing/surroundings.ts';
import { modelImportNotes } from './later-imports.ts';
import { decodeSavedResult } from '../result/proof.ts';
import { readSavedResult } from '../result/saved-result.ts';

test('a model of an earlier release is shown without a cluster, and not passed as current', async () => {
  const proof = decodeSavedResult(await readSavedResult(recordedFile(8, 'train-logistic.saved')));
  const notes = await modelImportNotes(proof, settingsWith({ kubeconfig: recordedFile(8, 'no-kubeconfig') }));
  expect(notes).toMatchObject([{ code: 'imports-unknown', severity: 'info' }]);
});
