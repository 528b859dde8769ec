import { execFileSync } from 'node:child_process';
import { devNull } from 'node:os';
import { expect, test } from 'vitest';
import { isolateEnvironment } from './test-environment.ts';

test("the user's cluster and group are dropped, and the tests' own settings stay", () => {
  const kept = { PATH: '/bin', SCS_SEED: '7', SCS_TEST_LOG: '1' };
  const environment = {
    ...kept,
    KUBECONFIG: '/gone',
    SCS_GENESIS: 'g',
    SCS_KEYS: 'k',
    SCS_CHAIN_URL: 'u',
    HELM_KUBECONTEXT: 'live',
  };
  isolateEnvironment(environment);
  expect(environment).toEqual({
    ...kept,
    KUBECONFIG: devNull,
    XDG_CONFIG_HOME: expect.stringContaining('scs-test') as unknown,
  });
});

test('a program that a test starts inherits the isolated environment', () => {
  expect(execFileSync('sh', ['-c', 'echo "$KUBECONFIG,$SCS_GENESIS,$SCS_KEYS"'], { encoding: 'utf8' })).toBe(
    `${devNull},,\n`,
  );
});
