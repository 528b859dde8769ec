import { expect, test } from 'vitest';
import { computeOf, range } from '@scs/protocol/plan';
import { sealedModelDigest } from '@scs/protocol/task';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import {
  aCatalogueOfItems,
  aRecommendationTask,
  aWorldForTraining,
  roundCommand,
} from '@scs/protocol/testing/rounds.ts';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { parametersOf } from './round.ts';
import { sealModel } from './sealed-model.ts';
import type { EnclaveSession } from './session.ts';
import { startEnclave } from './testing/enclave.ts';
import { TestGroup } from './testing/group.ts';
import { alder } from './testing/three-slices.ts';

/** Three items have six pairs, and a popularity each. */
const PARAMETERS = 9;
const aWorldOfItems = () => aWorldForTraining(aGenesis({ catalogue: aCatalogueOfItems() }));
const unused = (): never => expect.unreachable();

test('I2, H3: a slice starts from the model that its plan names, although the certified spec names none', async () => {
  const world = aWorldOfItems();
  const parent = world.submit(aRecommendationTask());
  const { uid: task, plan: first, spec } = world.task(world.submit(roundCommand(world, parent)));
  const input = { vault: 'alder/shoppers', modelKey: digestOf('key') };
  const parameters = range(PARAMETERS);
  const state = { rounds: 1, parameters, memory: [], subjects: { all: 900 }, findings: [] };
  const model = sealModel(state, spec.round!, new Map([[input.vault, input.modelKey]]));
  world.state = world.state.put('model', parent, model);
  const plan = {
    ...first!,
    compute: { ...computeOf(first)!, round: { index: 1, parameters: sealedModelDigest(model) } },
  };
  const run = async (session: EnclaveSession) => {
    await session.view.until(() => true, session.signal);
    expect(await parametersOf(session, { ...input, plan })).toEqual(parameters);
    return 'TaskEnded' as const;
  };
  const { genesis, genesisDigest } = world;
  const group = { genesis, genesisDigest, mastersFor: () => new WorldMasters(world), tlsOf: unused };
  await using slice = await startEnclave(group, { task, role: 'slice', vault: { ...input, port: unused }, run });
  await slice.ended;
});

test.each<[string, (real: number[]) => number[]]>([
  ['is too short', (real) => real.slice(1)],
  ['is malformed', (real) => real.with(1, 2 ** 40)],
])('B4: a slice fetches no record if the model %s', async (_, forge) => {
  const trainer = aWorldOfItems();
  const first = trainer.task(trainer.submit(roundCommand(trainer, trainer.submit(aRecommendationTask()))));
  const round = { of: first.spec.round!.of, number: 2 };
  const parameters = forge(range(PARAMETERS));
  const state = { rounds: 1, parameters, memory: [], subjects: { all: 900 }, findings: [] };
  const modelKey = digestOf('key');
  const model = sealModel(state, round, new Map([[alder, modelKey]]));
  const compute = { ...computeOf(first.plan)!, round: { index: 1, parameters: sealedModelDigest(model) } };

  await using group = await TestGroup.start();
  const { world, uid } = group;
  const record = { ...world.task(uid), spec: { ...first.spec, round }, plan: { ...first.plan!, compute } };
  world.state = world.state.put('model', round.of, model).put('task', uid, record);
  const vault = group.vaults.get(alder)!;
  vault.alter = (input) => ({ ...input, modelKey });

  const { ended } = await group.slice(alder);
  await expect(ended).rejects.toMatchObject({
    code: 'ModelUnfit',
    message: expect.stringMatching(/no round of|malformed/),
  });
  expect(vault.reads).toBe(0);
});
