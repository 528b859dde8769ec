import { ApiException } from '@kubernetes/client-node';
import { expect, test } from 'vitest';
import { Unauthenticated, withoutKubeconfigAdvice } from './errors.ts';
import { toCliError } from './kube-errors.ts';

test.each([
  [401, true],
  [403, false],
])('HTTP %i is Forbidden, and whether for the credentials: %s', (status, isUnauthenticated) => {
  const error = toCliError('Tasks', new ApiException(status, '', '', {}));
  expect([error.code, error instanceof Unauthenticated]).toEqual(['Forbidden', isUnauthenticated]);
});

test('a failed connection can be told without the advice on the kubeconfig', () => {
  const error = toCliError('Tasks', new Error('fetch failed'));
  const problem = "The API server can't be asked for Tasks: fetch failed.";
  expect(error.message).toBe(`${problem} Is the kubeconfig the right one? See kubectl cluster-info.`);
  expect(withoutKubeconfigAdvice(error)).toBe(problem);
});
