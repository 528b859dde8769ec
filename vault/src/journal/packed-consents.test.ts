import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { ConsentPacker, consentRowsOf, CONSENTS_PER_ENTRY, JournaledConsents } from './packed-consents.ts';

test('B8: a full entry of scattered accounts and times is small, and gives its rows back', () => {
  const packer = new ConsentPacker();
  const rows = Array.from({ length: CONSENTS_PER_ENTRY }, (_, i) => {
    const time = BigInt(`0x${hash('sha256', String(i)).slice(0, 11)}`);
    // Each account decides twice.
    return [BigInt((i >> 1) ** 2 * 1000), 'training', false, time] as const;
  });
  for (const [id, , , time] of rows) packer.add(Number(id), time);
  const entry = JournaledConsents.parse({ packed: packer.take('training', false) });
  expect(JSON.stringify(entry).length).toBeLessThan(64_000);
  expect(consentRowsOf(entry)).toEqual(rows);
});
