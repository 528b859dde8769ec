import { expect, test, vi } from 'vitest';
import { step } from './progress.ts';

test('a step that ends after another was announced says its name', async () => {
  const written = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const first = Promise.withResolvers<void>();
  const whole = step('images: all of them', () => first.promise);
  await step('keys, once', () => Promise.resolve());
  first.resolve();
  await whole;
  const lines = written.mock.calls.map(([line]) => String(line).trim());
  written.mockRestore();
  expect(lines).toEqual(['==> images: all of them', '==> keys, once', 'done in 0 s', 'done in 0 s: images']);
});
