import { expect, test } from 'vitest';
import { parseHostPort, LISTEN } from './address.ts';

test.each([
  ['127.0.0.1:8080', '127.0.0.1', 8080],
  [':8080', '0.0.0.0', 8080],
  ['[::1]:0', '::1', 0],
  ['localhost:7445', 'localhost', 7445],
])('%s is where a program listens', (text, host, port) => {
  expect(text).toMatch(LISTEN);
  expect(parseHostPort(text, () => false)).toEqual({ host, port });
  expect(parseHostPort(text, () => true)).toEqual({ host: host === '0.0.0.0' ? '::' : host, port });
});
