/** The finished study that release 7 saved, with the proofs of its Tasks. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { StudyRecord } from '../answers.ts';
import { decodeSavedResult, type TaskProof } from '../../result/proof.ts';
import { readSavedResult } from '../../result/saved-result.ts';
import { Run } from '../runs.ts';

export const recordedFile = (name: string): string =>
  join(import.meta.dirname, '../../../../../cli/src/testing/format-7', name);
export const RECORDED_STUDY = StudyRecord.parse(
  JSON.parse(readFileSync(recordedFile('study/record.json'), 'utf8')).study,
);

export const recordedRun = (step: string): Run => RECORDED_STUDY.runs.findLast((run) => run.step === step)!;
export const recordedProof = async (task: string): Promise<TaskProof> =>
  decodeSavedResult(await readSavedResult(recordedFile(`study/tasks/${task}.json`)));
