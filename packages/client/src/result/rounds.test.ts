import { join } from 'node:path';
import { expect, test } from 'vitest';
import { recordedProof } from '../testing/recorded.ts';
import { containing, stub } from '../testing/stubs.ts';
import { aFolder } from '../testing/surroundings.ts';
import type { VerifyInput } from '../verify/context.ts';
import { verifyTraining } from '../verify/rounds.ts';
import { openProof } from './open-proof.ts';
import { readRestoredProof } from './restored-proof.ts';
import { outageWarning } from './rounds.ts';
import { readSavedResult, savedResultText, saveResult } from './saved-result.ts';

const { proof, genesis, keys } = await recordedProof(5, 'fit-logistic');
const { parent, earlier } = proof.training!;
const rounds = [...earlier, proof];
const inputs = await Promise.all(
  rounds.slice(0, 2).map(async (round): Promise<VerifyInput> => ({
    ...round,
    genesis,
    chain: 'none',
    opening: { kind: 'opened', result: (await openProof(round, keys)).result },
  })),
);
const stopped = (stoppedBy: string) => ({ status: { training: { stoppedBy } } });

test.each([
  [stopped('Deadline'), [0, 1], undefined, undefined],
  [stopped('Rounds'), [0], containing('round 2 is missing'), undefined],
  [{}, [1], containing('not round 1'), expect.any(String)],
  [{ metadata: { ...parent.metadata, uid: 'other' } }, [0], containing('not round 1'), undefined],
  [{ metadata: { ...parent.metadata, name: 'other' } }, [0], containing('not round 1'), undefined],
  [{ spec: { ...parent.spec, maxFee: '7' } }, [0], containing('manifest'), undefined],
  [{ spec: { ...parent.spec, authorization: undefined } }, [0], containing('manifest'), undefined],
  [{}, [0], undefined, undefined],
])('I2: rounds follow their parent and each other (%#)', (change, taken, ofRounds, ofModel) => {
  const checks = verifyTraining(
    stub({ ...parent, ...stopped('Budget'), ...change }),
    taken.map((i) => inputs[i]!),
  );
  expect(checks.slice(-3)).toMatchObject([
    { round: taken.length },
    { name: 'rounds', basis: 'recomputation', problem: ofRounds },
    { name: 'model', basis: 'recomputation', problem: ofModel },
  ]);
});

test('a restored training needs a copy of its Task, and every round', async () => {
  const copy = { ...parent, metadata: { ...parent.metadata, uid: 'new' } };
  const restored = (task: object | undefined, kept = rounds) =>
    readRestoredProof(
      stub({
        task: async () => task,
        configMap: async (_: string, name: string) =>
          kept.find((round) => round.task.status!.result!.configMap === name)?.files,
      }),
      parent.metadata.name,
    );
  expect((await restored(copy))!.training!.parent).toMatchObject({
    metadata: { uid: parent.metadata.uid },
    status: {
      training: {
        round: parent.status!.training!.round,
        stoppedBy: parent.status!.training!.stoppedBy,
        rounds: rounds.map(({ task }) => ({ task: task.metadata.name, outcome: 'verified' })),
      },
    },
  });
  expect([await restored(parent), await restored({ ...copy, spec: {} }), await restored(copy, [])]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
  await expect(restored(undefined)).rejects.toMatchObject({ code: 'NotFound' });
  await expect(restored(copy, [...earlier])).rejects.toMatchObject({ code: 'NoResult' });
});

test('a save replaces only an earlier save of the same Task', async () => {
  const file = join(aFolder({ saved: savedResultText(earlier[0]!) }), 'saved');
  await expect(saveResult(file, proof)).rejects.toMatchObject({ code: 'FileExists' });
  await saveResult(file, { ...earlier[0]!, printed: 'numbers' });
  expect((await readSavedResult(file)).printed).toBe('numbers');
});

test.each([
  [[true, false, true], 'round 1 and 3 once'],
  [[false], 'no budget'],
])('outages that spent %j cost %s', (spent, text) => {
  const interrupted = spent.map((spentBudget, i) => ({ round: i + 1, spentBudget }));
  expect(outageWarning(stub({ training: { parent: { status: { training: { interrupted } } } } }))).toMatchObject({
    code: 'fit-interrupted',
    text: containing(text),
  });
  expect(outageWarning(proof)).toBeUndefined();
});
