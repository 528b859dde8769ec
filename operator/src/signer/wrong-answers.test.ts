/** An upgrade may bring a known fault that touches a delivered answer, or the approval that a step waits for. */
import { expect, test } from 'vitest';
import { withStep } from './steps.ts';
import { COMPLETED, RUNNING } from './testing/fake-masters.ts';
import { TestSigner } from './testing/test-signer.ts';

/** A signer whose final answer an earlier release has delivered. */
const upgraded = async (): Promise<TestSigner> => {
  const signer = new TestSigner();
  signer.masters.firstStatus = COMPLETED;
  await signer.ask();
  const [record] = await signer.context.records.all();
  const step = record!.steps.at(-1)!;
  const released = withStep(record!, { ...step, answer: { ...step.answer!, checkedBy: undefined } });
  await signer.context.records.save(released, record);
  signer.restart();
  return signer;
};

test('a right answer is checked once, and keeps its Secret', async () => {
  const signer = await upgraded();
  const [secret, verbs] = [signer.secret(), [] as string[]];
  signer.masters.onRequest = (verb) => verbs.push(verb);
  signer.masters.warnings = [{ code: 'not-converged', severity: 'critical', text: 'A note of a later release.' }];
  expect([await signer.after(), await signer.after()]).toEqual(['Ready Answered', 'Ready Answered']);
  expect([signer.secret(), verbs]).toEqual([secret, ['answer']]);
});

test('a wrong answer is marked at no cost, and the edit that its status advises asks again', async () => {
  const signer = await upgraded();
  signer.masters.warnings = [{ code: 'wrong-answer', severity: 'critical', text: "Don't use it." }];
  expect([await signer.after(), signer.masters.signatures]).toEqual(['Ready AnsweredWithWarnings', 1]);
  expect(signer.task()!.status!.message).toMatch(/^Don't use this answer.* by a comment in its SQL/);

  signer.masters.warnings = [];
  signer.edit({ sql: `${String(signer.task()!.spec['sql'])} -- again` });
  expect([await signer.after(), signer.masters.signatures]).toEqual(['Ready Answered', 2]);
});

test('a step that waits for a renewal names its command', async () => {
  const signer = new TestSigner();
  const advice = 'The owners have approved another plan of this text. They run: vault approve --renew';
  signer.masters.planWarnings = [{ code: 'approval-lacking', severity: 'warning', text: `It needs one. ${advice}` }];
  signer.masters.firstStatus = { ...RUNNING, reason: 'WaitingForOwners', message: 'Waiting.' };
  await signer.ask();
  expect(signer.task()!.status!.message).toContain(advice);
});
