import { expect, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { asking, aVaultUnderLiars } from '../../testing/under-liars.ts';
import { TaskFollower } from '../follower.ts';
import { signatureAgeRefusal } from './signature-age.ts';

const EXPIRY = '2026-01-10T00:00:00Z';

test("A4, N5: a pilot's Vault takes a signature only as long as honest masters could bring it", async () => {
  const { world, context } = await aVaultUnderLiars();
  const record = world.task(world.submit(asking().expiring(EXPIRY)));
  const round = { ...record, spec: { ...record.spec, round: { of: 'fit', number: 1 } } };
  for (const [task, last] of [
    [record, '2026-01-10T01:10:00Z'],
    [{ ...record, resumedAt: 1 }, '2026-04-10T01:10:00Z'],
    [round, '2026-04-17T01:00:00Z'],
  ] as const) {
    const codes = [0, 1].map((ms) => signatureAgeRefusal(task, context.genesis, Date.parse(last) + ms)?.code);
    expect(codes).toEqual([undefined, 'AuthorizationExpired']);
  }
  const late = Date.parse('2026-01-11');
  expect(signatureAgeRefusal(record, aGenesis(), late)).toBeUndefined();

  await new TaskFollower({ ...context, signatureClock: () => late }).reconcile(record);
  expect(world.task(record.uid).parts.flatMap(({ refusal }) => refusal?.code ?? [])).toEqual(['AuthorizationExpired']);
  expect(await context.store.unfinished()).toEqual([]);
});
