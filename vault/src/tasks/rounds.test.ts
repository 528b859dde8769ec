/**
 * A Vault serves a round only as far as the actor's signature covers it, whatever the masters
 * certify (N5, C5, I1).
 */
import { beforeAll, expect, test } from 'vitest';
import { outputLength } from '@scs/protocol/plan';
import { resolveTerms } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import {
  aRemovedTrainTask,
  aTrainTask,
  aWorldForTraining,
  FOR_TRAINING,
  roundCommand,
} from '@scs/protocol/testing/rounds.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { TaskFollower } from './follower.ts';
import { nonceOf, taskRefusal } from '../permissions/task-checks.ts';
import { openSlice } from './open-slice.ts';
import { storeAndRelease } from './release.ts';
import { aGroup, manifestOf, OTHERS, OURS } from '../testing/a-group.ts';
import { SliceEnclave } from '../testing/a-slice.ts';
import { bought, fill, granted } from '../testing/a-store.ts';
import { aStore } from '../testing/store-for-test.ts';

const manifest = manifestOf({ domains: FOR_TRAINING });
const world = aWorldForTraining();
const judge = { genesis: world.genesis, genesisDigest: world.genesisDigest, manifest, store: { vault: OURS } };
let first: TaskRecord;
let query: TaskRecord;
beforeAll(() => {
  first = world.task(world.submit(roundCommand(world, world.submit(aTrainTask().named('tea')))));
  query = world.task(world.submit(aTask().named('count').usage('training')));
});
/** With the plan that fits the changed spec, where there is one. */
const forged = (record: TaskRecord, name: string, change: object): TaskRecord => {
  const spec = { ...record.spec, ...change };
  const resolved = resolveTerms(spec, world.genesis.catalogue, world.genesis.policy, record.epoch);
  return { ...record, name, spec, ...(resolved.ok && { plan: resolved.value.plan }) };
};
const round = (number: unknown, more: object = {}) => ({
  round: { of: 'ab', number, from: digestOf('model'), ...more },
});

test.each<[string, () => TaskRecord, string | undefined]>([
  ['the last round that was signed for', () => forged(first, 'tea-round-04', round(4)), undefined],
  ['a repeat', () => forged(first, 'tea-round-02-000006', round(2, { repeat: 6 })), undefined],
  ['a repeat too many', () => forged(first, 'tea-round-02-000007', round(2, { repeat: 7 })), 'PlanMismatch'],
  [
    'a repeat of the first round',
    () => forged(first, first.name, { round: { ...first.spec.round, repeat: 1 } }),
    'PlanMismatch',
  ],
  ['a round more', () => forged(first, 'tea-round-05', round(5)), 'PlanMismatch'],
  ['a number spelled otherwise', () => forged(first, 'tea-round-02', round('02')), 'PlanMismatch'],
  [
    "one round with another's plan",
    () => ({ ...forged(first, 'tea-round-02', round(2)), plan: first.plan! }),
    'PlanMismatch',
  ],
  ['the whole training at once', () => forged(first, 'tea', { round: undefined }), 'PlanMismatch'],
  ['a query again, as a round', () => forged(query, 'count-round-02', round(2)), 'PlanMismatch'],
  ['a round for another reader', () => forged(first, first.name, { resultKey: digestOf('thief') }), 'SignatureInvalid'],
  ['a round of another name', () => forged(first, 'coffee-round-01', {}), 'SignatureInvalid'],
])('N5: %s', (_, record, code) => expect(taskRefusal(record(), judge)?.code).toBe(code));

test('X4: a removed training that masters of a frozen version ask for is refused, with its replacement', () => {
  const frozen = aWorldForTraining(aGenesis({ protocolVersion: 10 }));
  const asked = frozen.task(frozen.submit(roundCommand(frozen, frozen.submit(aRemovedTrainTask()))));
  const { genesis, genesisDigest } = frozen;
  expect(JSON.stringify(taskRefusal(asked, { ...judge, genesis, genesisDigest }))).toMatch(
    /PlanMismatch.*use fit predictor/,
  );
});

test('N5: a repeat has a nonce of its own, which serves for one round only', () => {
  const nonce = (number: number, more?: object) => nonceOf(forged(first, first.name, round(number, more)));
  expect(new Set([nonce(2), nonce(2, { repeat: 1 }), nonce(2, { repeat: 2 })]).size).toBe(3);
  expect(nonce(3, { repeat: 1 })).toBe(nonce(2, { repeat: 1 }));
});

test('I2, B6: a round is served once, and a slice that starts again gets the same model key with the stored output', async () => {
  const { store } = await aStore({ vault: OURS });
  await fill(store, [bought('ann')], [{ ...granted('ann'), usage: 'training' }]);
  const { masters, context } = aGroup(store, undefined, manifest);
  const group = masters.world;
  for (const vault of [OURS, ...OTHERS]) {
    const { publicKey, noiseKeyCommitment } = group.state.must('vault', vault);
    group.block(
      registerCommand(group, anOffer(vault, { publicKey, noiseKeyCommitment, domains: FOR_TRAINING, revision: 1 })),
    );
  }
  const uid = group.submit(roundCommand(group, group.submit(aTrainTask())));
  const asked = group.task(uid);
  const follower = new TaskFollower({ ...context, log: silent });
  await follower.reconcile(asked);
  await follower.reconcile({ ...asked, uid: 'ab' });
  expect(masters.submitted.at(-1)).toMatchObject({ statement: { task: 'ab', answer: { code: 'NonceReused' } } });

  group.answer(uid);
  const opened = async (name: string) => {
    const enclave = await SliceEnclave.start(group.genesisDigest, name);
    group.block(enclave.ready(uid));
    const slice = await openSlice(uid, enclave.sealKey, context);
    if (!slice.ok) throw new Error(slice.refusal.code);
    return { enclave, ...(await enclave.receive(slice.parts, group.task(uid).envelope!)) };
  };
  const { enclave, input } = await opened('first');
  if (input.kind !== 'snapshot') throw new Error('stored before it was released');
  await storeAndRelease(
    await enclave.compute(
      uid,
      input,
      Array.from({ length: outputLength(input.plan) }, () => 0n),
    ),
    context,
  );
  expect(input.modelKey).toHaveLength(64);
  expect((await opened('second')).input).toMatchObject({ kind: 'stored', modelKey: input.modelKey });
});
