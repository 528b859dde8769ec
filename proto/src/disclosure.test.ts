import { expect, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { cellLabels } from '@scs/protocol/plan';
import {
  addBlinded,
  encodeTaskResult,
  envelopeAad,
  openingOf,
  releasedSum,
  withOpening,
  type DispatchedTask,
  type TaskResult,
} from '@scs/protocol/task';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { outputOf } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { checkDisclosed, discloseTo } from './disclosure.ts';
import { generateSealKey, messageSecret, packSealed, seal } from './sealing.ts';

const world = World.ready();
const task = world.runTo(world.submit(aTask().asking()), 'awaiting_settlement') as DispatchedTask;
const { envelope, plan, parts } = task;
const sum = parts.map(({ vault }) => openingOf(outputOf(task, vault))).reduce(addBlinded);
const honest = cellLabels(plan).map((label, i) => ({ label, count: sum.numbers[i] ?? 0n }));
const resultOf = (cells: TaskResult['cells']): Uint8Array =>
  encodeTaskResult(
    withOpening(
      { envelope, cells, vaults: 3, epsilon: plan.epsilon, cellsPerSubject: 1 },
      plan,
      releasedSum(task)!,
      sum,
    ),
  );

const submitter = await generateSealKey();
const disclosed = async (plain: Uint8Array, master = testKey('a master')) => {
  const sealed = await seal(submitter.publicKey, 'task-result', plain, envelopeAad(envelope));
  const disclosure = await discloseTo(master.publicKey, task, await messageSecret(submitter.privateKey, sealed));
  return { blob: packSealed(sealed), disclosure, seed: master.seed };
};

test.each([
  ['the true sum', resultOf(honest), 'ProofHolds'],
  [
    'a count that is one too high',
    resultOf(honest.with(0, { ...honest[0]!, count: honest[0]!.count + 1n })),
    'ProofFails',
  ],
  ['another label', resultOf(honest.with(0, { ...honest[0]!, label: 'elsewhere' })), 'ProofFails'],
  ['bytes that are no result', utf8('nothing'), 'ProofFails'],
])('H3: a master checks %s', async (name, plain, finding) => {
  const { blob, disclosure, seed } = await disclosed(plain, testKey(name));
  expect(await checkDisclosed(task, blob, disclosure, seed)).toBe(finding);
});

test('M5: a disclosure opens one result to one master, and a false one blames nobody', async () => {
  const one = await disclosed(resultOf(honest));
  const other = await disclosed(resultOf(honest));
  expect(await checkDisclosed(task, other.blob, one.disclosure, one.seed)).toBe('DisclosureUnfit');
  expect(await checkDisclosed(task, one.blob, one.disclosure, testKey('a stranger').seed)).toBe('DisclosureUnfit');
  for (const rubbish of [
    '',
    '00',
    '00'.repeat(80),
    await discloseTo(testKey('a master').publicKey, task, new Uint8Array()),
  ])
    expect(await checkDisclosed(task, one.blob, rubbish, one.seed)).toBe('DisclosureUnfit');
});
