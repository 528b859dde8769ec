import { expect, test } from 'vitest';
import { ScsError } from '@scs/client/core';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { laterImportsOf } from './later-imports.ts';
import { COMPLETED } from './testing/fake-masters.ts';
import { setUp } from './testing/served-masters.ts';
import { TestSigner } from './testing/test-signer.ts';

const answeredAt = async (imports: number | undefined): Promise<TestSigner> => {
  const signer = new TestSigner();
  Object.assign(signer.masters, { imports, firstStatus: COMPLETED });
  signer.apply();
  await signer.after(0);
  return signer;
};

test.each([
  [3, 3, 'None'],
  [3, 4, 'Some'],
  [3, undefined, 'Unknown'],
  [undefined, 4, 'Unknown'],
])('an answer at the import count %s shows at %s the later imports %s, and stays', async (then, now, shown) => {
  const signer = await answeredAt(then);
  const answer = signer.answer();
  signer.masters.imports = now;
  expect(await signer.after(60_000)).toBe('Ready Answered');
  const { status } = signer.task()!;
  expect(status?.signer?.laterImports).toBe(shown);
  expect(status?.message?.includes('Vaults have imported records since')).toBe(shown === 'Some');
  expect([signer.answer(), signer.masters.paid.size]).toEqual([answer, 1]);
});

test("the message's advice gives an answer that is current", async () => {
  const signer = await answeredAt(3);
  signer.masters.imports = 4;
  await signer.after(60_000);
  expect(signer.task()?.status?.message).toContain('by a comment in its SQL');
  signer.edit({ sql: 'SELECT count(*) FROM retail.purchase -- again' });
  await signer.after(0);
  expect(signer.task()?.status?.signer?.laterImports).toBe('None');
});

test('while the Domains are out of reach, the answer is Ready and later imports are unknown', async () => {
  const signer = await answeredAt(3);
  signer.failures.set('importCounts step', new ScsError('ClusterUnreachable', 'No answer.'));
  expect(await signer.after(60_000)).toBe('Ready Answered');
  expect(signer.task()?.status?.signer?.laterImports).toBe('Unknown');
});

test('the real port compares the certified counts with those of the Domain', async () => {
  const { served, masters, sign } = await setUp();
  const step = await sign();
  const offers = vaultNames.map((vault) => anOffer(vault, { revision: 1, imports: 3 }));
  await served.complete(step, {
    prepare: (world) => void world.block(...offers.map((one) => registerCommand(world, one))),
  });
  const { imports } = await masters.answer(step);
  const answered = { ...step, answer: { digest: '', isFinal: true, critical: [], status: {}, imports } };
  served.slot = { imports: 3 };
  expect(await laterImportsOf(masters, answered)).toBe('None');
  served.slot = { imports: 4 };
  expect(await laterImportsOf(masters, answered)).toBe('Some');
});
