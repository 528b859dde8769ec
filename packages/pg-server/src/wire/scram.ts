/**
 * SCRAM-SHA-256 (RFC 5802 and RFC 7677), without channel binding. The password never travels, and
 * the client learns that this server knows it.
 */
import { createHmac, hash, pbkdf2Sync, randomBytes, timingSafeEqual } from 'node:crypto';
import { fatal } from './channel.ts';

export const MECHANISM = 'SCRAM-SHA-256';
const ITERATIONS = 4096;
const KEY_BYTES = 32;

export interface Verifier {
  readonly salt: Buffer;
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
}

const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();

/** The password must be printable ASCII, which SASLprep leaves as it is. */
export const verifierOf = (password: string, salt: Buffer = randomBytes(16)): Verifier => {
  const salted = pbkdf2Sync(password, salt, ITERATIONS, KEY_BYTES, 'sha256');
  return {
    salt,
    storedKey: hash('sha256', hmac(salted, 'Client Key'), 'buffer'),
    serverKey: hmac(salted, 'Server Key'),
  };
};

export interface Exchange {
  readonly serverFirst: string;
  /** Takes the client's final message, and gives the server's. Throws FatalError. */
  readonly finish: (clientFinal: string) => string;
}

const malformed = (): Error => fatal('protocolViolation', `The message is not valid in ${MECHANISM}.`);

/** Answers the client's first message. Throws FatalError. */
export const beginExchange = (
  { salt, storedKey, serverKey }: Verifier,
  clientFirst: string,
  serverNonce = randomBytes(18).toString('base64'),
): Exchange => {
  // The GS2 header, then the user and a nonce of printable characters other than the comma.
  const [, header, bare, clientNonce] = /^([ny],,)(n=[^,]*,r=([!-+\--~]+)(?:,.*)?)$/s.exec(clientFirst) ?? [];
  if (header === undefined) throw malformed();
  const nonce = `${clientNonce}${serverNonce}`;
  const serverFirst = `r=${nonce},s=${salt.toString('base64')},i=${ITERATIONS}`;
  const finish = (clientFinal: string): string => {
    const [, withoutProof = '', proofText = ''] = /^(.*),p=([^,]*)$/s.exec(clientFinal) ?? [];
    const [binding, repeated] = withoutProof.split(',');
    const proof = Buffer.from(proofText, 'base64');
    if (binding !== `c=${btoa(header)}` || repeated !== `r=${nonce}` || proof.length !== KEY_BYTES) throw malformed();
    const authMessage = `${bare},${serverFirst},${withoutProof}`;
    const clientKey = hmac(storedKey, authMessage).map((byte, i) => byte ^ proof[i]!);
    if (!timingSafeEqual(hash('sha256', clientKey, 'buffer'), storedKey))
      throw fatal(
        'invalidPassword',
        'The password is wrong.',
        'kubectl symphony serve prints it at its start, and makes a new one each time unless it has --password-file.',
      );
    return `v=${hmac(serverKey, authMessage).toString('base64')}`;
  };
  return { serverFirst, finish };
};
