/** Turns errors of the API server into messages for the user. */
import { ApiException } from '@kubernetes/client-node';
import { z } from 'zod';
import { ifSettable, mention, msg, parseJsonAs } from '@scs/protocol/core';
import { ConnectionFailure, ScsError, Unauthenticated } from './errors.ts';

/** The API server answered 5xx, so it may have carried out the request all the same. */
export class ServerFailure extends ScsError {}

/** `what` names the requested object. */
export const toCliError = (what: string, cause: unknown): ScsError => {
  if (!(cause instanceof ApiException)) {
    const problem = `The API server can't be asked for ${what}`;
    const ofProxy = proxyRefusal(cause);
    return ofProxy === undefined
      ? new ConnectionFailure(`${problem}: ${describeCause(cause)}.`)
      : new ScsError('ClusterUnreachable', `${problem}: ${ofProxy}`);
  }
  const message = statusMessage(cause.body);
  if (cause.code === 404) return notFound(what, message);
  if (cause.code === 409) return new ScsError('AlreadyExists', `${what} exists already.`);
  if (cause.code === 401)
    return new Unauthenticated(
      'Forbidden',
      msg`The API server does not know you, so it refused ${what}: log in again${ifSettable(msg`, or give another ${mention('context')}`)}. If you were invited, ask for a new invitation.`,
    );
  if (cause.code === 403)
    return new ScsError('Forbidden', `The API server refused ${what}: not allowed. ${message ?? ''}`);
  const Failure = cause.code >= 500 ? ServerFailure : ScsError;
  return new Failure('Refused', `The API server refused ${what}: ${message ?? `HTTP ${cause.code}`}`);
};

/** fetch hides a proxy's status two causes deep. */
const proxyRefusal = (cause: unknown): string | undefined => {
  if (!(cause instanceof Error)) return undefined;
  const status = /^Proxy response \((\d+)\)/.exec(cause.message)?.[1];
  if (status === undefined) return proxyRefusal(cause.cause);
  return status === '407'
    ? 'the proxy demands a valid password. Set HTTPS_PROXY=http://USER:PASSWORD@HOST:PORT, with both percent-encoded.'
    : `the proxy answered with HTTP ${status}. It must allow CONNECT to the API server, unless NO_PROXY lists that.`;
};

/** An API server without our CRDs also answers 404, which says nothing about the object. */
const notFound = (what: string, message: string | undefined): ScsError =>
  message === undefined || /could not find the requested resource/.test(message)
    ? new ScsError(
        'NotInstalled',
        msg`This cluster can't be asked for ${what}: SCS is not installed in it.${ifSettable(msg` Is it the right ${mention('context')}?`)}`,
      )
    : new ScsError('NotFound', `There is no ${what}: ${message}`);

/** Describes an error, including the `cause` in which fetch hides the real problem. */
export const describeCause = (cause: unknown): string => {
  if (!(cause instanceof Error)) return String(cause);
  return cause.cause instanceof Error ? `${cause.message} (${cause.cause.message})` : cause.message;
};

const Status = z.object({ message: z.string() });

/** client-node leaves the body of an error unparsed. */
const statusMessage = (body: unknown): string | undefined =>
  (typeof body === 'string' ? parseJsonAs(Status, body) : Status.safeParse(body).data)?.message;
