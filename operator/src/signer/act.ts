/** Carries out the actions of `decide.ts`. */
import { PLANNER_VERSION } from '@scs/client/planner';
import { saysWrong } from '@scs/client/sql';
import { refOf } from '../kube/kinds.ts';
import { sameJson } from '../kube/same-json.ts';
import type { SignerContext } from './context.ts';
import type { Action } from './decide.ts';
import { warningsEvent } from './masters/answer.ts';
import type { QuestionRecord } from './records.ts';
import { answerSecret, dataOf, digestOf } from './secret.ts';
import { signStep } from './spending/signing.ts';
import { answerFields } from './status.ts';
import { markedSent, withStep } from './steps.ts';

/** The record comes first, so that the signer knows every answer that the Secret may hold. */
const writeAnswer = async (
  { cluster, masters, records, events }: SignerContext,
  { task, source, replaced, onlyIfWrong }: Extract<Action, { type: 'writeAnswer' }>,
): Promise<void> => {
  const { record, step } = source;
  const verified = await masters.answer(step);
  const { files, warnings } = verified.answer;
  // A right answer keeps its bytes, because a changed Secret restarts the programs that read it.
  if (onlyIfWrong && !warnings.some(saysWrong)) {
    const checked = { ...step.answer!, checkedBy: PLANNER_VERSION };
    await records.save(withStep(record, { ...step, answer: checked }), record);
    return;
  }
  const data = dataOf(files);
  const answer = {
    digest: digestOf(data),
    isFinal: verified.isFinal,
    critical: [...new Set(warnings.filter(({ severity }) => severity === 'critical').map(({ code }) => code))],
    checkedBy: PLANNER_VERSION,
    imports: verified.imports,
    status: answerFields(source, verified),
  };
  if (!sameJson(step.answer, answer)) await records.save(withStep(record, { ...step, answer }), record);
  const secret = answerSecret(task, source, data, replaced);
  if (sameJson(replaced, secret)) return;
  await (replaced ? cluster.replace(secret) : cluster.create(secret));
  if (warnings.length > 0) events.record(warningsEvent(task, verified.answer));
};

/** Sends the step that was just signed. One that only closes the answer of earlier steps has run already. */
const sendFirst = async ({ masters, records }: SignerContext, record: QuestionRecord): Promise<void> => {
  const step = record.steps.at(-1)!;
  if (step.unsent === undefined) return;
  const firstUid = await masters.send(step, step.unsent);
  await records.save(markedSent(withStep(record, { ...step, firstUid })), record);
};

export const act = async (context: SignerContext, action: Action): Promise<void> => {
  const { cluster, masters, records } = context;
  switch (action.type) {
    case 'saveRecord':
      await records.save(action.record, action.before);
      break;
    case 'signStep':
      await sendFirst(context, await signStep(context, action.task, action.record, action.before));
      break;
    case 'sendStep':
      await masters.send(action.step, action.json);
      await records.save(markedSent(action.record), action.record);
      break;
    case 'cancelStep':
      await masters.delete(action.signed);
      break;
    case 'writeAnswer':
      await writeAnswer(context, action);
      break;
    case 'labelAnswer':
      await cluster.replace(action.secret);
      break;
    case 'deleteAnswer':
      await cluster.delete(refOf(action.secret), { uid: action.secret.metadata.uid });
  }
};
