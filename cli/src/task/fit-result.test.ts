/** The saved fit ran at epsilon 0.1757 in two Vaults, which is rho 0.03087 together. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fitOfProof } from '@scs/client/internal/fit/task-fit.ts';
import { openProof } from '@scs/client/internal/result/open-proof.ts';
import { decodeSavedResult } from '@scs/client/internal/result/proof.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { LOSS_AT_DELTA_6 } from '@scs/protocol/testing/privacy/opendp-losses.ts';

const at = (file: string): string => join(import.meta.dirname, '../testing/format-7', file);

test.each([
  [false, LOSS_AT_DELTA_6[0.03087]],
  [true, LOSS_AT_DELTA_6[0.06174]],
])('B7: with an outage in each round that spent budget (%s), a fit loses %o', async (spentBudget, loss) => {
  const proof = decodeSavedResult(await readSavedResult(at('fit-linear.saved')));
  const training = proof.training!.parent.status!.training!;
  training.interrupted = training.rounds!.map(({ task }, i) => ({ task, round: i + 1, spentBudget }));
  expect(fitOfProof(proof, await openProof(proof, at('keys')))).toMatchObject({
    warnings: [{ code: 'fit-interrupted' }],
    tasks: [{ privacyLoss: { ...loss, vaults: 2 } }],
  });
});
