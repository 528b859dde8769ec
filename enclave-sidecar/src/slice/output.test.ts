import { expect, test } from 'vitest';
import { outputLength, type Plan, type PlanCompute } from '@scs/protocol/plan';
import { aPlan, EXECUTOR, LoneSlice, VAULT } from '../testing/lone-slice.ts';
import { noisedOutput, outputOf, withBestPart } from './output.ts';

const computing = (output: PlanCompute['output']): Partial<Plan> => ({
  kind: 'compute',
  where: [],
  compute: { program: { kind: 'features', features: [] }, output },
});
const inputOf = async (plan: Partial<Plan>) => (await LoneSlice.start(plan)).vault.input;

test('B6, B7: the noise is that of the golden vector for this seed and epsilon', () => {
  const input = { plan: aPlan({ epsilon: 500_000n, cellsPerSubject: 1 }), vault: VAULT, noiseSeed: '07'.repeat(32) };
  expect(noisedOutput(input, [100n, 50n, 0n]).cells).toEqual([99n, 49n, 2n]);
});

// Eight of ten subjects take part. The two with the score 90 don't.
test.each([
  [{ bestPerMillion: 500_000 }, 4n, [0b0100_1001, 0b10]],
  [{ bestPerMillion: 500_000, atLeast: 7 }, 2n, [0b0000_0001, 0b10]],
  [{ bestPerMillion: 1_000_000 }, 8n, [0b1111_1101, 0b10]],
])('T1: the best part by %j has %i members, and their scores are dropped', async (selection, members, bitmap) => {
  const scores = Int32Array.of(7, 90, -2, 6, 1, 0, 5, 2, 90, 8);
  const exact = {
    cells: [0n],
    audience: Uint8Array.of(0b1111_1101, 0b10),
    features: new Uint8Array(scores.buffer),
    program: EXECUTOR,
  };
  expect(withBestPart(await inputOf(computing({ kind: 'audience', ...selection })), exact)).toEqual({
    cells: [members],
    audience: Uint8Array.from(bitmap),
    features: new Uint8Array(),
    program: EXECUTOR,
  });
});

const nonce: unknown = expect.stringMatching(/^[0-9a-f]{64}$/);
const exact = { cells: [2n, 0n, 0n], audience: Uint8Array.of(5), features: Buffer.from('abc'), program: EXECUTOR };

test.each([
  ['a count', {}, undefined],
  [
    'an audience by a rule',
    { ...computing({ kind: 'audience', atLeast: 1 }), audience: { expiresSeconds: 1 } },
    { bitmap: '05', nonce },
  ],
  [
    'features',
    computing({ kind: 'features', name: 'habits', names: ['a'], expiresSeconds: 1 }),
    { bitmap: '05', nonce, features: 'YWJj' },
  ],
])('T1: of %s, the Vault gets only what the plan keeps', async (_, plan, audience) => {
  const input = await inputOf(plan);
  const cells = exact.cells.slice(0, outputLength(input.plan));
  expect(outputOf(input, { ...exact, cells }, false)).toEqual({ output: { cells, nonce }, audience });
});
