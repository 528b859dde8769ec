/** Release 10 hashed a quorum of 2 into the id of a long form that had none. It hashed the lifetime too. */
import { expect, test } from 'vitest';
import { questionId } from '@scs/client/submit';
import { DAY_MS } from '@scs/protocol/core';
import { COMPLETED } from '../testing/fake-masters.ts';
import { anAppliedTask, TestSigner } from '../testing/test-signer.ts';
import { TERMS } from '../testing/served-masters.ts';
import { idOf } from '../applied-task.ts';
import { newRecord } from '../decide.ts';

const LONG = { ...TERMS, coordination: undefined };
const withQuorum = (quorum: number | 'all' | undefined) => ({ ...LONG, coordination: quorum && { quorum } });

test('a long form without a quorum is the question that asks all Vaults', () => {
  expect(idOf(anAppliedTask(LONG))).toBe(idOf(anAppliedTask(withQuorum('all'))));
});

/** An answered Task with this spec, whose record has the id of release 10. */
const upgraded = async (spec: object): Promise<TestSigner> => {
  const signer = new TestSigner();
  signer.masters.firstStatus = COMPLETED;
  const task = signer.apply(spec);
  const id = questionId('roastery', 'buyers', { ...task.spec, coordination: { quorum: 2 }, maxFee: undefined });
  const record = { ...newRecord(task), id, taskUid: task.metadata.uid };
  const step = await signer.masters.sign(task, record);
  await signer.context.records.save({ ...record, steps: [step] }, undefined);
  expect([await signer.after(0), signer.masters.paid.size]).toEqual(['Ready Answered', 1]);
  return signer;
};

test.each([
  [undefined, ['all'], 1],
  [undefined, ['all', undefined], 1],
  [undefined, [2], 1],
  [undefined, [2, undefined], 2],
  [undefined, [1], 2],
  [2, ['all'], 2],
  [2, [undefined], 2],
  [2, [undefined, 2], 2],
] as const)(
  'its question with the quorum %s is edited to %j, and paid for %i times',
  async (first, quorums, payments) => {
    const signer = await upgraded(withQuorum(first));
    for (const quorum of quorums) {
      signer.edit(withQuorum(quorum));
      expect(await signer.after(2 * DAY_MS)).toBe('Ready Answered');
    }
    expect(signer.masters.paid.size).toBe(payments);
  },
);

test('its question with a lifetime keeps its answer when that changes', async () => {
  const signer = await upgraded({ ...LONG, ttlSecondsAfterFinished: 3600 });
  signer.edit({ ttlSecondsAfterFinished: 7200 });
  expect([await signer.after(0), signer.masters.paid.size]).toEqual(['Ready Answered', 1]);
});
