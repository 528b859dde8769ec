/** `study`: prices, rehearses or runs a study's file. */
import { studyExplainLines, studyExplanation, studyJson, studyText } from '@scs/client/study';
import { defineCommand } from '../../shell/command.ts';
import { formatOf } from '../../shell/options.ts';
import { isBrief } from '../../sql/notes-option.ts';
import { STUDY_OPTIONS } from '../../study/options.ts';
import { runStudy } from '../../study/run.ts';

export const study = defineCommand({
  usage: `kubectl symphony study -f study.yaml --explain
kubectl symphony study -f study.yaml --data PATH... [--out FOLDER]
kubectl symphony study -f study.yaml --out FOLDER`,
  about: `Runs a study's steps within one total budget, and writes its report. Nothing is spent unless all steps can run.
Running it again pays only for the steps that are unfinished or changed. kubectl symphony new study writes a file.`,
  options: STUDY_OPTIONS,
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const { out, err, now } = invocation;
    const style = { isBrief: isBrief(invocation) };
    const outcome = await runStudy(invocation, { progress: err, ...style });
    if ('quote' in outcome) {
      const { quote } = outcome;
      return out(
        format === 'json' ? JSON.stringify(studyExplanation(quote), null, 2) : studyExplainLines(quote).join('\n'),
      );
    }
    const { result, report } = outcome;
    out(format === 'json' ? studyJson(result, now()) : studyText(result, now(), style));
    if (report !== undefined) err(`The report is ${report}`);
  },
});
