import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { firstVersion } from './first-version.ts';

const search = async (happened: bigint, oldest: bigint, newest: bigint) => {
  const asked: bigint[] = [];
  const happenedBy = async (version: bigint): Promise<boolean> => {
    asked.push(version);
    return version >= happened;
  };
  return { found: await firstVersion({ happenedBy, oldest, newest }), asked };
};

test('P4: the first version is found, or that the node has forgotten it; no version outside its window is asked for', () =>
  fc.assert(
    fc.property(
      fc.bigInt(0n, 10n ** 12n),
      fc.bigInt(0n, 10n ** 8n),
      fc.bigInt(0n, 10n ** 8n),
      async (oldest, window, ago) => {
        const newest = oldest + window;
        const happened = newest - (ago < newest ? ago : newest);
        const { found, asked } = await search(happened, oldest, newest);
        expect(found).toBe(happened > oldest ? happened : undefined);
        expect(asked.every((version) => version >= oldest && version < newest)).toBe(true);
        expect(asked.length).toBeLessThanOrEqual(40);
      },
    ),
  ));

test('what happened lately takes few questions, whatever the chain has behind it', async () => {
  const { asked } = await search(5_000_000_000n - 300n, 4_910_000_000n, 5_000_000_000n);
  expect(asked.length).toBeLessThanOrEqual(12);
});
