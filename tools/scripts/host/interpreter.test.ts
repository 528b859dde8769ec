import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { checkoutPython, interpreterOf, python3 } from './interpreter.ts';
import { run } from './run.ts';

test("a temporary folder gets the checkout's Python", async () => {
  const inCheckout = await run('python3', ['--version'], { cwd: import.meta.dirname });
  expect(await run(python3(), ['--version'], { cwd: tmpdir() })).toBe(inCheckout);
  expect(inCheckout).toContain(`Python ${checkoutPython().version}.`);
});

test('a missing Python is named', () => {
  expect(() => interpreterOf('no-such-python')).toThrow('There is no working no-such-python');
});
