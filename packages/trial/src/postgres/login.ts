/** Enforces `require_auth` and `channel_binding`, for which `pg` has only a preference. */
import type { EventEmitter } from 'node:events';
import { ScsError, UsageError } from '@scs/client/errors';
import { serverOf, type Address } from './address.ts';

const SCRAM = 'scram-sha-256';
const METHODS = ['password', 'md5', SCRAM, 'gss', 'sspi', 'oauth', 'none'];
/** The method that each message of the server asks for. */
const REQUESTS: Readonly<Record<string, string>> = {
  authenticationCleartextPassword: 'password',
  authenticationMD5Password: 'md5',
  authenticationSASL: SCRAM,
};

const allowedBy = (setting = METHODS.join()): string[] => {
  const items = setting.split(',');
  if (items.every((item) => METHODS.includes(item))) return items;
  if (items.every((item) => item.startsWith('!') && METHODS.includes(item.slice(1))))
    return METHODS.filter((method) => !items.includes(`!${method}`));
  throw new UsageError(`require_auth lists some of ${METHODS.join(', ')}, or excludes each with a ! before it.`);
};

interface Connection extends EventEmitter {
  readonly stream: { destroy(): unknown };
}

/** Closes the connection before a password answers a forbidden request. Throws UsageError. */
export const guardLogin = (connection: Connection, address: Address, hasTls: boolean): void => {
  const allowed = allowedBy(address.parameter('require_auth'));
  const needsBinding = address.parameter('channel_binding') === 'require';
  let method = 'none';
  let isProven = false;
  const faultOf = (canBind: boolean): string | undefined => {
    if (!allowed.includes(method)) return `logs in by the method ${method}, which require_auth rules out`;
    return needsBinding && !canBind
      ? 'does not log in by SCRAM over TLS, which channel_binding=require demands'
      : undefined;
  };
  const refuse = (fault: string | undefined): void => {
    if (fault === undefined) return;
    connection.stream.destroy();
    connection.emit(
      'error',
      new ScsError(
        'DatabaseRefused',
        `${serverOf(address)} ${fault}. Check the host, and how the server lets this role in.`,
      ),
    );
  };
  for (const [message, asked] of Object.entries(REQUESTS))
    connection.on(message, ({ mechanisms = [] }: { mechanisms?: string[] }) => {
      method = asked;
      refuse(faultOf(hasTls && mechanisms.includes('SCRAM-SHA-256-PLUS')));
    });
  // `pg` fails the login if the proof in this message is wrong, but would not miss the message.
  connection.on('authenticationSASLFinal', () => (isProven = true));
  connection.once('readyForQuery', () =>
    refuse(method === SCRAM && !isProven ? 'has not proved that it knows the password' : faultOf(method === SCRAM)),
  );
};
