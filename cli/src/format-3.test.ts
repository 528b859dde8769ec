/** The files in testing/format-3 were written by commit 9573b453. Their keys are for tests only. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { symphony } from './testing/cli.ts';

const at = (name: string): string => join(import.meta.dirname, 'testing/format-3', name);
const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };
const scs = (...args: string[]) => symphony(args, { environment });

test('the genesis keeps its digest and its protocol version', async () => {
  const { out } = await scs('group', 'genesis', 'show');
  expect(out).toContain('d55a6402bf73eec22133f4d71f9aee5251d816ab510dcd7b7baa0a04c455fe72');
  expect(out).toContain('(protocol version 3)');
});

test('the saved result opens with the key folder', async () => {
  const { code, out } = await scs('result', '-f', at('result.saved'), '-o', 'json');
  expect(code).toBe(0);
  expect(JSON.parse(out)).toMatchObject({
    vaults: 3,
    epsilon: '0.5',
    halfWidth95: 10,
    cells: [
      { label: 'under_45', count: 412 },
      { label: '45_and_over', count: 388 },
      { label: 'unknown', suppressed: true },
    ],
  });
});

test('every check of its proof holds, and only the chain is not asked', async () => {
  const { code, out } = await scs('verify', '-f', at('result.saved'), '-o', 'json');
  const { checks } = JSON.parse(out) as { checks: { name: string; problem?: string; skipped?: string }[] };
  expect(checks.filter(({ problem }) => problem !== undefined)).toEqual([]);
  expect(
    checks.filter(({ name, skipped }) => skipped !== undefined && name !== 'source').map(({ name }) => name),
  ).toEqual(['chain']);
  expect(checks.map(({ name }) => name)).toEqual(
    expect.arrayContaining(['plan', 'opening', 'numbers', 'fee', 'payout']),
  );
  expect(code).toBe(0);
});

test('the key folder signs a task', async () => {
  const manifest = join(import.meta.dirname, 'testing/query-task.yaml');
  expect(await scs('sign', '-f', manifest)).toMatchObject({ code: 0, out: expect.stringContaining('signature:') });
});
