import { expect, test } from 'vitest';
import { checkTextEdits } from './plan-words.ts';

test('X4: a plan reads free text as a number only from version 7 on', () => {
  const plan = JSON.stringify({ args: [{ name: 'value', op: 'column' }], op: 'toNumber' });
  expect(() => checkTextEdits(plan, 6)).toThrow('plan');
  expect(() => checkTextEdits(plan, 7)).not.toThrow();
});
