/** A submitter waits for owners by the notes in their Vaults' offers. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import { partsOf, questionOf, type Pattern } from '@scs/protocol/rules';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { generateSealKey, sealRuleNote } from '@scs/proto';
import type { ScsError } from '../errors.ts';
import { submitterFolder } from '../testing/settled-task.ts';
import { approvalError, waitForOwners, type ApprovalPending } from './awaited-approval.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-approval-'));
afterAll(() => rmSync(folder, { recursive: true }));
const keys = join(folder, 'keys');
const resultKey = await generateSealKey();
await submitterFolder(keys, 'roastery', { publicKey: resultKey.publicKey, seed: resultKey.privateKey });

const VAULT = 'alder/shoppers';
const refusal = { vault: VAULT, state: 'refused', reason: 'ApprovalPending', message: 'it waits' };
const task = { metadata: { name: 'weekly' }, spec: aTask().spec(), status: { vaults: [refusal] } } as Task;
const MINUTE_MS = 60_000;

const offerWith = async (state: Pattern['state'] | 'new' | 'no note') => {
  const { publicKey, address: actor } = actorKey('roastery');
  const asked = { ...questionOf(task.spec, VAULT), parameters: [] };
  if (state === 'no note') return [{ vault: VAULT }];
  const statements = state === 'new' ? [] : [{ ...asked, state, deadline: 10 * MINUTE_MS, parts: partsOf(asked) }];
  const sealed = (await sealRuleNote(publicKey, VAULT, { rule: { statements: 'approved' }, statements }))!;
  return [{ vault: VAULT, rules: [{ actor, sealed }] }];
};

// Each look at the offers takes a minute, and the last state stays.
test.each([
  [['new', 'waiting', 'waiting', 'approved'], 'ask again', 4],
  [['waiting', 'declined'], 'ask again', 2],
  [['waiting'], 'ApprovalExpired', 10],
  [['new'], 'ApprovalPending', 2],
  [['no note'], 'ApprovalPending', 1],
] as const)('the states %j end in "%s" after %i looks', async (states, outcome, expectedLooks) => {
  let looks = 0;
  const waiting = waitForOwners(approvalError(task) as ApprovalPending, {
    vaults: () => offerWith(states[Math.min(looks++, states.length - 1)]!),
    keys,
    signal: new AbortController().signal,
    now: () => new Date(looks * MINUTE_MS),
    pollMs: 0,
  });
  const ended = await waiting.then(() => 'ask again').catch((error: ScsError) => error.code);
  expect([ended, looks]).toEqual([outcome, expectedLooks]);
});

test('a Task that went on without the Vault has failed for another reason', () => {
  expect(approvalError({ ...task, status: { ...task.status, envelopeDigest: 'ab' } })).toBeUndefined();
});
