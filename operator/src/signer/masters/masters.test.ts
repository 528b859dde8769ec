/** The real port: the client plans, signs and verifies, and the masters' rules run each Task. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { forbidden, notFound } from '@scs/client/testing/api-server.ts';
import type { SettleOptions } from '@scs/client/testing/settled-task.ts';
import { failureOf, stub } from '@scs/client/testing/stubs.ts';
import { DAY_MS } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { ID, NAME, QUERY, RESULT_KEY, ServedMasters, setUp, taskOf } from '../testing/served-masters.ts';

const withoutResultKey = (file: string): void => {
  const { resultKey: _, ...rest } = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(file, JSON.stringify(rest));
};

test.each<[string, (file: string) => void, RegExp]>([
  ['public.json', withoutResultKey, /^KeyFolderKind/],
  ['result.key', (file) => writeFileSync(file, '11'.repeat(32)), /^KeyFileInvalid/],
  ['actor.key', rmSync, /actor\.key/],
])('the signer does not start without a usable %s', async (file, damage, failure) => {
  const served = await ServedMasters.start();
  damage(join(served.config.keysFolder, file));
  expect(await failureOf(() => served.connect())).toMatch(failure);
});

describe('signing', () => {
  test('gives a Task without a TTL that is valid for a day, and sends nothing', async () => {
    const { served, sign } = await setUp({ ...QUERY, ttlSecondsAfterFinished: 5, resultKey: RESULT_KEY.publicKey });
    const step = await sign();
    const { metadata, spec } = taskOf(step);
    const { signature, expiry } = spec.authorization!;
    expect(step).toMatchObject({ name: NAME, answers: true, signature, signedAtMs: served.nowMs });
    expect(step).toMatchObject({ maxFee: '20', epsilon: '0.5', chargedBefore: '0' });
    expect(metadata).toMatchObject({ namespace: 'roastery', labels: { 'scp.symphony.foundation/question': ID } });
    expect([Date.parse(expiry) - served.nowMs, spec.ttlSecondsAfterFinished]).toEqual([DAY_MS, undefined]);
    expect(served.objects.all()).toEqual([]);
  });

  test('shortens a long name to a valid one', async () => {
    const { sign } = await setUp();
    const { name } = await sign({ name: 'weekly-buyers-of-coffee-by-age--and-region' });
    expect(name).toBe('weekly-buyers-of-coffee-by-age-0123456789');
  });

  const hideDomain = ({ replies }: ServedMasters) =>
    replies.set('retail.purchase', notFound('domains', 'retail.purchase'));
  const NO_VAULT = /^WaitingForGroup: .* does not show any Vault/;

  test.each<[string, object, RegExp, ((served: ServedMasters) => unknown)?]>([
    ["another's result key", { ...QUERY, resultKey: 'a'.repeat(64) }, /^WrongKey/],
    ['a fee below the quote', { ...QUERY, maxFee: '0.01' }, /^FeeAboveMaximum/],
    ['a malformed spec', { ...QUERY, usage: 'fun' }, /^ManifestInvalid: .*task\/buyers/],
    ['too few Vaults', QUERY, /^QuorumUnreachable/, (served) => (served.vaults = vaultNames.slice(2))],
    [
      'an unseen catalogue',
      QUERY,
      /^WaitingForGroup: .* its catalogue \(Warning.*not for you\)\.$/,
      ({ replies }) => replies.set('*', forbidden('not for you')),
    ],
    ['unseen Vaults', QUERY, NO_VAULT, hideDomain],
    [
      'an API server that fails to show the Vaults',
      QUERY,
      /etcd is slow/,
      ({ replies }) =>
        replies.set('retail.purchase', { status: 504, body: { kind: 'Status', message: 'etcd is slow' } }),
    ],
  ])('is refused for %s', async (_, spec, failure, change) => {
    const { served, sign } = await setUp(spec);
    change?.(served);
    expect(await failureOf(sign)).toMatch(failure);
  });
});

test("another Task with the question's label is none of its runs", async () => {
  const { served, masters, sign } = await setUp();
  const run = await served.complete(await sign());
  served.objects.put({ ...run, metadata: { ...run.metadata, name: 'foreign' } });
  expect(await masters.runs(stub({ id: ID }))).toMatchObject([{ metadata: { name: NAME } }]);
});

describe('sending', () => {
  test("may be repeated, and adds the chart's labels", async () => {
    const { served, masters, sign } = await setUp();
    const step = await sign();
    await masters.send(step, step.unsent!);
    await masters.send(step, step.unsent!);
    const found = await masters.find(step);
    expect(found).toMatchObject({ metadata: { labels: { team: 'coffee' } }, spec: taskOf(step).spec });
    await masters.delete(found!);
    expect([await masters.find(step), served.objects.writes.length]).toEqual([undefined, 1]);
  });

  test.each<[string, (spec: Task['spec']) => object]>([
    [
      'has another signature',
      (spec) => ({ ...spec, authorization: { ...spec.authorization, signature: 'a'.repeat(128) } }),
    ],
    ['has no signature', (spec) => ({ ...spec, authorization: undefined })],
    ['is malformed', (spec) => ({ ...spec, class: 7 })],
  ])('does not take a Task for its own that %s', async (_, change) => {
    const { served, masters, sign } = await setUp();
    const step = await sign();
    served.objects.put({ ...taskOf(step), spec: change(taskOf(step).spec) });
    expect(await masters.find(step)).toBeUndefined();
    expect(await failureOf(() => masters.send(step, step.unsent!))).toMatch(
      new RegExp(`^AlreadyExists: .* kubectl symphony status task/${NAME} -n roastery`),
    );
  });

  test('a Task that may not be read does not count as gone', async () => {
    const { served, masters, sign } = await setUp();
    const step = await sign();
    served.replies.set(NAME, forbidden('no'));
    expect(await failureOf(() => masters.find(step))).toMatch(/^Forbidden/);
  });
});

describe('an answer', () => {
  const FORECASTS = [
    'approval-lacking',
    'bound-guessed',
    'budget-pace',
    'columns-unsupplied',
    'noise-expected',
    'rejection-expected',
    'rule-refuses',
    'suppression-expected',
    'too-few-people',
    'vaults-away',
    'vaults-lacking',
  ];
  // The last Vault has one of the 412 buyers.
  const WITHOUT_A_VAULT: SettleOptions = {
    dropped: vaultNames.slice(2),
    alter: (result) => ({ ...result, cells: result.cells.map((cell) => ({ ...cell, count: 411n })) }),
  };

  test("has both files, with the plan's and the result's warnings once each, and no forecast", async () => {
    const { served, masters, sign } = await setUp();
    const step = await sign();
    await served.complete(step, WITHOUT_A_VAULT);
    const ofPlan = { code: 'of-the-plan', severity: 'warning', text: 'Only the planner knew.' };
    const repeated = { ...ofPlan, code: 'repeated', text: '2 of 3' };
    const outdated = FORECASTS.map((code) => ({ ...ofPlan, code }));
    const { answer, signed, ...certified } = await masters.answer({
      ...step,
      warnings: [ofPlan, repeated, ...outdated],
    });
    expect(answer.warnings).toMatchObject([ofPlan, { code: 'incomplete-result' }]);
    expect(JSON.parse(answer.files['result.json']!).signer).toEqual({
      task: NAME,
      askedAt: expect.stringMatching(/Z$/),
      warnings: answer.warnings,
    });
    expect(answer.files['result.csv']).toMatch(/^.*value.*\n.*\b411\b.*\n$/);
    expect(certified).toMatchObject({
      isFinal: true,
      microRho: 125_000,
      coverage: { missing: [{ vault: vaultNames[2] }] },
    });
    expect([signed.status?.state, served.pauses]).toEqual(['completed', []]);
  });

  test('is refused if its Task has another signature than the record', async () => {
    const { served, masters, sign } = await setUp();
    const step = await sign();
    await served.complete(await sign());
    expect(await failureOf(() => masters.answer(step))).toBe(
      `ResultUnverified: The result fails these checks: manifest. See kubectl symphony verify task/${NAME} -n roastery.`,
    );
    expect(served.pauses).toEqual([500, 500]);
  });

  test('is refused if its proof fails, unless a further reading passes', async () => {
    const { served, masters, sign } = await setUp();
    const step = await sign();
    const task = await served.complete(step);
    served.objects.put({ ...task, status: { ...task.status, envelopeDigest: '0'.repeat(64) } });
    expect(await failureOf(() => masters.answer(step))).toMatch(/^ResultUnverified: .* checks: \w[\w ]*, \w/);
    served.onPause = () => served.objects.put(task);
    expect(await failureOf(() => masters.answer(step))).toBe('none');
  });
});
