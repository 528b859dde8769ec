import { expect, test } from 'vitest';
import { failureOf } from './exec.ts';

test.each([
  ['command terminated with exit code 137\n', 'VaultStopped'],
  ['KeyChanged: column k, row 3.\ncommand terminated with exit code 1\n', 'KeyChanged'],
  [
    'DecisionInvalid: it is not a plan in canonical JSON; let kubectl symphony submit or sign write it.\ncommand terminated with exit code 1\n',
    'VaultTooOld',
  ],
  ['error: unable to upgrade connection\n', 'VaultUnreachable'],
])('when kubectl says %j, the command fails with %s', (stderr, code) => {
  expect(failureOf('shoppers', stderr).code).toBe(code);
});
