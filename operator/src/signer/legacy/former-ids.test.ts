/** Release 10 hashed a quorum of 2 into the id of a long form that had none. */
import { expect, test } from 'vitest';
import { DAY_MS } from '@scs/protocol/core';
import { COMPLETED } from '../testing/fake-masters.ts';
import { anAppliedTask, TestSigner } from '../testing/test-signer.ts';
import { TERMS } from '../testing/served-masters.ts';
import { idOf } from '../applied-task.ts';

const LONG = { ...TERMS, coordination: undefined };
const withQuorum = (quorum: number | 'all' | undefined) => ({ ...LONG, coordination: quorum && { quorum } });

test('a long form without a quorum is the question that asks all Vaults', () => {
  expect(idOf(anAppliedTask(LONG))).toBe(idOf(anAppliedTask(withQuorum('all'))));
});

test.each([
  [[undefined], 1],
  [[undefined, 'all'], 1],
  [[undefined, 2], 1],
  [['all'], 2],
  [[undefined, 1], 2],
] as const)('a question with that id is edited to the quorums %j, and paid for %i times', async (quorums, payments) => {
  const signer = new TestSigner();
  signer.masters.firstStatus = COMPLETED;
  signer.apply(withQuorum(2));
  await signer.after(0);
  for (const quorum of quorums) {
    signer.edit(withQuorum(quorum));
    expect(await signer.after(2 * DAY_MS)).toBe('Ready Answered');
  }
  expect(signer.masters.paid.size).toBe(payments);
});
