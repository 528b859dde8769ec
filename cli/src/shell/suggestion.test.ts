import { expect, test } from 'vitest';
import { symphony } from '../testing/cli.ts';

test.each([
  ['stauts task/x', '"kubectl symphony status"'],
  ['results', '"kubectl symphony result"'],
  ['depsoit 5', '"kubectl symphony account deposit"'],
  ['list', '"kubectl symphony status"'],
  ['init', '"kubectl symphony group new"'],
  ['valut imprts x', '"kubectl symphony vault imports"'],
  ['vault rotate x', '"kubectl symphony vault rotate-key"'],
  ['backup x', '"kubectl symphony vault backup"'],
  ['fund 5', '"kubectl symphony account deposit"'],
  ['recover sign -f x', '"kubectl symphony masters recover sign"'],
  ['genesis', '"kubectl symphony group genesis"'],
  ['approve -f x', '"kubectl symphony vault approve" or "kubectl symphony masters approve"'],
  ['status --wacth', '--watch'],
])('%s: did you mean %s', async (typed, meant) => {
  expect(await symphony(typed.split(' '))).toEqual({
    code: 2,
    out: '',
    err: expect.stringContaining(`Did you mean ${meant}?`),
  });
});

test('a group alone lists its commands', async () => {
  const { err } = await symphony(['vault']);
  expect([err.includes('vault backup'), err.includes('keygen')]).toEqual([true, false]);
});

test.each(['version', '--version'])('%s', async (word) => {
  expect((await symphony([word])).out).toMatch(/^kubectl symphony \d+\.\d+\.\d+, for protocol versions 1 to \d/);
});
