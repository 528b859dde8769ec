import { expect, test } from 'vitest';
import { printable } from '../findings.ts';
import { toYamlFlow } from './settings.ts';

test('a proposed mapping names a heading with a control character, as it is printed', () =>
  expect(printable(toYamlFlow({ column: 'customer\u0092s id' }))).toBe('{ column: "customer\\u0092s id" }'));
