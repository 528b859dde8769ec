/** TLS has no server name for an IP address, and Node refuses to send one. Some libraries try all the same. */
import { isIP } from 'node:net';
import { checkServerIdentity, type ConnectionOptions } from 'node:tls';

/** Is sent in place of an address. No server has it, so each shows its default certificate. */
export const NO_SERVER_NAME = 'address.invalid';

/** The options of a connection whose server must have a certificate for `name`, which may be an address. */
export const serverNameOptions = (name: string): Pick<ConnectionOptions, 'servername' | 'checkServerIdentity'> =>
  isIP(name)
    ? { servername: NO_SERVER_NAME, checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate) }
    : { servername: name };
