/** Names the cause of a failed call to another master (rule N7). */
import type { LinkFault } from '@scs/runtime';

/**
 * gRPC gives nearly every failed connection the code UNAVAILABLE, so only the text has the cause.
 * The first match wins: the server's TLS alerts mention certificates too.
 */
const CAUSES: readonly (readonly [RegExp, LinkFault])[] = [
  [/Name resolution failed|ENOTFOUND|EAI_AGAIN/, 'name_unknown'],
  [/ECONNREFUSED/, 'refused'],
  [/E(HOST|NET)UNREACH/, 'no_route'],
  [/UNAUTHENTICATED|PERMISSION_DENIED|alert (unknown ca|.*certificate)/, 'not_accepted'],
  [/certificate/, 'wrong_certificate'],
  [/DEADLINE_EXCEEDED|ETIMEDOUT/, 'timeout'],
  // gRPC says "Failed to connect" if the server hangs up after TLS, as on an unknown certificate.
  [/ECONNRESET|EPIPE|socket disconnected|Connection dropped|Failed to connect/, 'closed'],
];

export const linkFaultOf = (message: string): LinkFault =>
  CAUSES.find(([pattern]) => pattern.test(message))?.[1] ?? 'failed';
