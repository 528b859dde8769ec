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

/** Follows the server's messages in one login. A fault continues the sentence "The server ...". */
class Login {
  readonly #allowedMethods: readonly string[];
  readonly #needsBinding: boolean;
  #method = 'none';
  #hasServerProof = false;

  constructor({ parameter }: Address) {
    this.#allowedMethods = allowedBy(parameter('require_auth'));
    this.#needsBinding = parameter('channel_binding') === 'require';
  }

  /** The server asks for a password by `method`. Returns the fault, if any. */
  onRequest(method: string, canBind: boolean): string | undefined {
    this.#method = method;
    return this.#methodFault(canBind);
  }

  onServerProof(): void {
    this.#hasServerProof = true;
  }

  /** The server lets the client in, perhaps without any request. Returns the fault, if any. */
  onReady(): string | undefined {
    const isScram = this.#method === SCRAM;
    if (isScram && !this.#hasServerProof) return 'has not proved that it knows the password';
    // For SCRAM, `onRequest` has already checked the binding.
    return this.#methodFault(isScram);
  }

  #methodFault(canBind: boolean): string | undefined {
    if (!this.#allowedMethods.includes(this.#method))
      return `logs in by the method ${this.#method}, which require_auth rules out`;
    if (this.#needsBinding && !canBind)
      return 'does not log in by SCRAM over TLS, which channel_binding=require demands';
    return undefined;
  }
}

/** Closes the connection before a password answers a forbidden request. Throws UsageError. */
export const guardLogin = (connection: Connection, address: Address, hasTls: boolean): void => {
  const login = new Login(address);
  const refuseOnFault = (fault: string | undefined): void => {
    if (fault === undefined) return;
    connection.stream.destroy();
    const message = `${serverOf(address)} ${fault}. Check the host, and how the server lets this role in.`;
    connection.emit('error', new ScsError('DatabaseRefused', message));
  };
  for (const [message, method] of Object.entries(REQUESTS))
    connection.on(message, ({ mechanisms = [] }: { mechanisms?: string[] }) => {
      const canBind = hasTls && mechanisms.includes('SCRAM-SHA-256-PLUS');
      refuseOnFault(login.onRequest(method, canBind));
    });
  // `pg` fails the login if the proof in this message is wrong. It does not notice if the server
  // skips the message, so `onReady` checks that.
  connection.on('authenticationSASLFinal', () => login.onServerProof());
  connection.once('readyForQuery', () => refuseOnFault(login.onReady()));
};
