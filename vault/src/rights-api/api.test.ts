/** The shapes, routes and refusals on which a client of the subject rights API relies (rule C4). */
import { expect, test } from 'vitest';
import type { z } from 'zod';
import { Erased, SignedOut, Words } from './api.ts';
import { operations } from './operations.ts';
import { problemOf } from './problem.ts';
import { ReceiptCorrection } from './receipts-api.ts';

test.each<[string, z.ZodType, unknown, unknown]>([
  ['an erasure', Erased, { erased: false, withoutRecords: true }, { erased: true, withoutRecords: false }],
  ['a sign-out', SignedOut, {}, { token: 'a' }],
  ['a vocabulary', Words.shape.vocabulary, { merchant: ['Alder'], city: [], item: ['tea'] }, { merchant: [] }],
  ['another purchase', ReceiptCorrection.shape.isAnotherPurchase, true, 'yes'],
])('the shape of %s', (_, shape, valid, invalid) => {
  expect([shape.parse(valid), shape.safeParse(invalid).success]).toEqual([valid, false]);
});

test('the description of the API explains the fields that their names do not', () => {
  const fields = [Erased.shape.erased, Erased.shape.withoutRecords, ReceiptCorrection.shape.isAnotherPurchase];
  expect(fields.map(({ description }) => description)).toEqual([
    expect.stringContaining('kept all the same'),
    expect.stringContaining('near spelling'),
    expect.stringContaining('ReceiptKnown'),
  ]);
});

test('whoever may open a session may end it, at the same address', () => {
  const { path, audience, admitsProducers } = operations.session;
  expect(operations.signOut).toMatchObject({ method: 'DELETE', path, audience, admitsProducers });
});

test.each([
  ['AccountMissing', 'Create your wallet first'],
  ['LastKey', 'Add another key first'],
  ['ReceiptKnown', 'stored already'],
] as const)('%s is a conflict that says "%s"', (code, words) => {
  expect(problemOf(code)).toMatchObject({ status: 409, detail: expect.stringContaining(words) as unknown });
});
