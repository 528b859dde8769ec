import type { ErrorCode } from '@scs/protocol/core';
import { ScsError, UsageError } from '@scs/planner/errors';

export { ScsError, UsageError };

/**
 * The API server does not accept the credentials. Its code is `Forbidden`, as for a lack of rights.
 */
export class Unauthenticated extends ScsError {}

export class ConnectionFailure extends ScsError {
  readonly problem: string;
  constructor(problem: string) {
    super('ClusterUnreachable', `${problem} Is the kubeconfig the right one? See kubectl cluster-info.`);
    this.problem = problem;
  }
}

/**
 * Returns the message without the advice to check the kubeconfig, for a caller that knows the
 * kubeconfig to be right.
 */
export const withoutKubeconfigAdvice = (error: ScsError): string =>
  error instanceof ConnectionFailure ? error.problem : error.message;

/** Passes on a code of the masters, a Vault or a contract. Their release may know other codes. */
export const relayedError = (code: string, message: string): ScsError => new ScsError(code as ErrorCode, message);

export const messageOf = (cause: unknown): string => (cause instanceof Error ? cause.message : String(cause));

/**
 * Returns a `catch` handler that turns a ScsError with one of `codes` into undefined, and rethrows
 * other errors. If no codes are given, it ignores every ScsError.
 */
export const ignoring =
  (...codes: readonly ErrorCode[]) =>
  (cause: unknown): undefined => {
    if (cause instanceof ScsError && (codes.length === 0 || codes.includes(cause.code))) return undefined;
    throw cause;
  };
