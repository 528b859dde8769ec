import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { foldSteps, say, step } from './progress.ts';

let lines: string[];
beforeEach(() => {
  lines = [];
  vi.useFakeTimers();
  vi.spyOn(process.stderr, 'write').mockImplementation((line) => lines.push(String(line).trim()) > 0);
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

const pass = (seconds: number): Promise<unknown> => vi.advanceTimersByTimeAsync(1000 * seconds);

test('a step that ends after another was announced says its name', async () => {
  await step('images: all of them', () => step('keys, once', () => pass(2)));
  expect(lines).toEqual(['==> images: all of them', '==> keys, once', 'done in 2 s', 'done in 2 s: images']);
});

test('folded steps print a line only after ten silent seconds, even between steps', async () => {
  await foldSteps('the tour', async () => {
    await step('keys', () => pass(9));
    say('A heading');
    await step('votes', () => pass(6));
    await step('images: all of them', () => step('a layer', () => pass(6)));
    await pass(8);
  });
  await pass(60);
  expect(lines).toEqual(['A heading', '... images 4 s', '... the tour 29 s']);
});
