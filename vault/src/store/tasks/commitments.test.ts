/** A review opens commitments after an upgrade too. Their values here are from Python's hashlib. */
import { expect, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { SubjectSet } from '@scs/protocol/task';
import type { DataSnapshot, StoredSegment } from '../snapshots/segment-rows.ts';
import { answeredCommitments, commitmentsOf, consentMarkOf, consentReceipt, snapshotOfAttempt } from './commitments.ts';

const snapshotOf = (segment: StoredSegment): DataSnapshot => ({
  id: 1n,
  nonce: '11'.repeat(32),
  commitment: '22'.repeat(32),
  ranges: [{ from: 0, below: 8, segments: [segment] }],
  linked: [],
});
const WHOLE_FILE = { id: 1n, rows: 1, time: 0, bytes: 9, key: '' };
const STORED = snapshotOf({ ...WHOLE_FILE, digest: '33'.repeat(32) });
const OF_TASK = '1c00010e483340dd79513d24c1c2271ac1cc86c5ce36d7be9f67be6bdea1bf2b';
const LIST = '28e6db6213354c2a1a1bfd1865db2f53a687206584a7cee50c10d0ff4d40bbc2';
const RECEIPT = `{"attempt":"#1","consenting":{"below":3,"digest":"44"},"list":"${LIST}","snapshot":"${OF_TASK}","task":"t1","vault":"a/shop"}`;
const attemptWith = (receipt: string) => ({ receipt: utf8(receipt), consentNonce: '55'.repeat(32) });

test('C3: a receipt binds the subjects to the snapshot, under a new nonce each time', () => {
  const of = { vault: 'a/shop', task: 't1', attempt: 1n, consenting: { below: 3, digest: '44' } };
  const issue = () => consentReceipt(of, STORED, SubjectSet.of([1, 2]));
  const first = issue();
  expect(Buffer.from(first.receipt).toString()).toBe(RECEIPT);
  expect(consentMarkOf(first)).toEqual({ below: 3, digest: '44' });
  expect(first.consentNonce).toMatch(/^[0-9a-f]{64}$/);
  expect(issue().consentNonce).not.toBe(first.consentNonce);
});

test('B4: the evidence and the answer each have commitments of their own', () => {
  expect(commitmentsOf(attemptWith(RECEIPT), STORED)).toEqual({
    snapshot: OF_TASK,
    consent: 'eb01eb12a26044ca0bb500f23c61e11bb1acf012b9d7922b03af72938b0a40c4',
  });
  expect(answeredCommitments(attemptWith(RECEIPT), STORED)).toEqual({
    firstSnapshot: '46f24b5984893b462fa96ccb8dd49f6cff801bb02efb8d1b2966eedab20bf73b',
    firstConsent: 'bae285701a5fd8c347f2e222ac8a495d50ff0636ce89fa1d49bb7e741d6713df',
  });
});

test.each([
  ['no receipt', '', STORED],
  ['a receipt of release 6', '{"task":"t1"}', STORED],
  ['a receipt that names no task', '{"consenting":{"below":3,"digest":"44"}}', STORED],
  ['a whole file of release 3', RECEIPT, snapshotOf(WHOLE_FILE)],
])('X4: an attempt with %s keeps the stored commitment', (_, receipt, stored) =>
  expect(snapshotOfAttempt(attemptWith(receipt), stored)).toEqual(stored),
);

test('C3: a receipt with a malformed mark is not read', () =>
  expect(() => consentMarkOf(attemptWith('{"consenting":{"digest":"44"}}'))).toThrow(/below/));
