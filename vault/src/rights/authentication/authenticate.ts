/**
 * Authenticates callers (rules C4, K6): a subject by token or key, an auditor by key, and a
 * producer by their account's key. All other requests get the same error.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { isDeepStrictEqual } from 'node:util';
import { addressOf } from '@scs/protocol/core';
import type { RightsSpec } from '@scs/protocol/resources';
import type { Dividends } from '../../dividends/dividends.ts';
import { subjectOfKey } from '../../store/subjects/subject-keys.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import type { CallerRole } from '../../rights-api/operations.ts';
import { Nonces } from './nonces.ts';
import { RequestRefused } from '../../rights-api/problem.ts';
import { Sessions } from './sessions.ts';
import { signerOf, type SignedBy } from './signed-request.ts';
import { tokenReader, type TokenReader } from './tokens.ts';

export type Caller =
  | { readonly kind: 'subject'; readonly subject: string }
  | { readonly kind: 'auditor'; readonly publicKey: string }
  | { readonly kind: 'producer'; readonly account: string };
export interface ReceivedRequest {
  readonly method: string;
  readonly target: string;
  readonly headers: IncomingHttpHeaders;
  /** If the body is `unread`, its later reader must check it against the Content-Digest header. */
  readonly body: Uint8Array | 'unread';
}
export interface AuthenticationHooks {
  readonly audience: CallerRole;
  /**
   * Queues the lookup of a key in the store, because anybody can generate keys. Throws
   * RequestRefused and Busy.
   */
  readonly look: <T>(work: () => Promise<T>) => Promise<T>;
  /**
   * Throws RequestRefused if the caller may not proceed. It runs before the nonce is stored, so one
   * caller cannot fill the nonce cache.
   */
  readonly admit: (caller: Caller) => void;
}
const headerText = (value: string | string[] | undefined): string => (typeof value === 'string' ? value : '');

interface SignatureHeaders {
  readonly signatureInput: string;
  readonly signature: string;
}

const BEARER_TOKEN = /^Bearer ([A-Za-z0-9._~+/=-]+)$/i;
const NEW_KEY_LABEL = /(?:^|, ?)new-key=/;
const OLD_KEY_LABEL = /(?:^|, ?)old-key=/;
const CALLER_KINDS = ['auditor', 'subject', 'producer'] as const;

type Signer = 'own' | 'newKey' | 'oldKey';

/** Splits `sig=A, new-key=B, old-key=C`, and gives each the only label that `signerOf` knows. */
const splitHeader = (header: string): Readonly<Record<Signer, string>> => {
  const [others = '', oldKey] = header.split(OLD_KEY_LABEL, 2);
  const [own = '', newKey = ''] = others.split(NEW_KEY_LABEL, 2);
  return { own, newKey: `sig=${newKey}`, oldKey: oldKey === undefined ? '' : `sig=${oldKey}` };
};

const signatureOf = (headers: IncomingHttpHeaders, signer: Signer): SignatureHeaders => ({
  signatureInput: splitHeader(headerText(headers['signature-input']))[signer],
  signature: splitHeader(headerText(headers['signature']))[signer],
});

const tokenIn = ({ authorization }: IncomingHttpHeaders): string | undefined =>
  BEARER_TOKEN.exec(headerText(authorization))?.[1];

/** The page's way to fetch a token does not decide which tokens count. */
const trustIn = (rights: RightsSpec | undefined): object => ({ ...rights?.oidc, login: undefined });

export class Authenticator {
  readonly #rights: RightsSpec;
  /** A way to sign in begins with a restart, but ends as soon as this no longer has it. */
  readonly #declared: () => RightsSpec | undefined;
  readonly #store: VaultStore;
  readonly #now: () => number;
  readonly #dividends: Pick<Dividends, 'hasEarnings'> | undefined;
  readonly #nonces: Nonces;
  readonly #sessions = new Sessions();
  readonly #readToken: TokenReader | undefined;

  /** Throws if the manifest's key set is invalid. */
  constructor(
    rights: RightsSpec,
    store: VaultStore,
    now: () => number,
    dividends?: Pick<Dividends, 'hasEarnings'>,
    declared: () => RightsSpec | undefined = () => rights,
  ) {
    this.#declared = declared;
    this.#dividends = dividends;
    this.#rights = rights;
    this.#store = store;
    this.#now = now;
    this.#nonces = new Nonces(now());
    this.#readToken = rights.oidc && tokenReader(rights.oidc, now);
  }

  /** Rejects with RequestRefused, IssuerUnavailable, Busy and StoreError. */
  async authenticate(request: ReceivedRequest, hooks: AuthenticationHooks): Promise<Caller> {
    const { headers } = request;
    const callerSignature = signatureOf(headers, 'own');
    if (callerSignature.signatureInput !== '' || callerSignature.signature !== '')
      return this.#authenticateSigned(request, callerSignature, hooks);

    const token = tokenIn(headers);
    if (token === undefined || this.#sessions.hasEnded(token)) throw new RequestRefused('Unauthenticated');
    // The token is either a session of this Vault, which stands for a key, or the OIDC issuer's.
    const sessionKey = this.#sessions.publicKeyOf(token, this.#now());
    if (sessionKey) return this.#admitHolder(sessionKey, hooks);
    const isTrusted = isDeepStrictEqual(trustIn(this.#rights), trustIn(this.#declared()));
    const subject = isTrusted ? await this.#readToken?.(token) : undefined;
    if (subject === undefined) throw new RequestRefused('Unauthenticated');
    const caller = { kind: 'subject', subject } as const;
    hooks.admit(caller);
    return caller;
  }

  /**
   * Throws RequestRefused unless the key to add also signed the request. This check comes before
   * any lookup, because a public key is no secret, and whether it is registered reveals something
   * about its owner.
   */
  checkNewKey(request: ReceivedRequest, publicKey: string): void {
    const signer = this.#signerOf(request, signatureOf(request.headers, 'newKey'));
    if (signer?.publicKey !== publicKey) throw new RequestRefused('KeyNotProved');
    this.#takeNonce(signer);
  }

  /**
   * Returns the accounts whose keys signed as the caller or as `old-key`. A session's token proves
   * no key. Call `authenticate` first. Throws RequestRefused.
   */
  signersOf(request: ReceivedRequest): string[] {
    const oldSignature = signatureOf(request.headers, 'oldKey');
    const old = this.#signerOf(request, oldSignature);
    if (old) this.#takeNonce(old);
    else if (oldSignature.signatureInput !== '')
      throw new RequestRefused('KeyNotProved', 'The signature old-key is wrong or out of date; see /openapi.json.');
    const own = this.#signerOf(request, signatureOf(request.headers, 'own'));
    return [own, old].flatMap((signer) => (signer ? [addressOf(signer.publicKey)] : []));
  }

  /**
   * Returns a session token for the key that signed. Call `authenticate` first. Throws
   * RequestRefused for a token, so that none renews itself.
   */
  openSession(request: ReceivedRequest): string {
    const signer = this.#signerOf(request, signatureOf(request.headers, 'own'));
    if (!signer) throw new RequestRefused('NotPermitted', 'Only a request that a key has signed opens a session.');
    return this.#sessions.open(signer.publicKey, this.#now());
  }

  /** Ends the request's token. Call `authenticate` first. Throws RequestRefused for a signature. */
  endSession({ headers }: ReceivedRequest): void {
    const token = tokenIn(headers);
    // A signed request's token was not checked, and may be somebody else's.
    if (token === undefined || signatureOf(headers, 'own').signature !== '')
      throw new RequestRefused('NotPermitted', 'Only a request with a token ends a session.');
    this.#sessions.end(token);
  }

  /** Returns the key that signed the request or opened its session. Call `authenticate` first. */
  keyOf(request: ReceivedRequest): string | undefined {
    const signer = this.#signerOf(request, signatureOf(request.headers, 'own'));
    return signer?.publicKey ?? this.#sessions.publicKeyOf(tokenIn(request.headers) ?? '', this.#now());
  }

  async #authenticateSigned(
    request: ReceivedRequest,
    callerSignature: SignatureHeaders,
    hooks: AuthenticationHooks,
  ): Promise<Caller> {
    const signer = this.#signerOf(request, callerSignature);
    if (!signer) throw new RequestRefused('Unauthenticated');
    const caller = await this.#admitHolder(signer.publicKey, hooks);
    this.#takeNonce(signer);
    return caller;
  }
  async #admitHolder(publicKey: string, { audience, look, admit }: AuthenticationHooks): Promise<Caller> {
    const caller = await look(() => this.#holderOf(publicKey, audience));
    if (!caller) throw new RequestRefused('Unauthenticated');
    admit(caller);
    return caller;
  }
  #signerOf({ method, target, headers, body }: ReceivedRequest, signatures: SignatureHeaders): SignedBy | undefined {
    const contentDigest = headerText(headers['content-digest']);
    return signerOf({ method, target, body, contentDigest, ...signatures }, this.#store.keys.publicKey, this.#now());
  }
  #takeNonce(signer: SignedBy): void {
    const taken = this.#nonces.take(signer, this.#now());
    if (taken !== 'fresh') throw new RequestRefused(taken === 'full' ? 'Busy' : 'RequestReplayed');
  }

  /**
   * One key may belong to an auditor, a subject and a producer. The role that the operation needs
   * is tried first.
   */
  async #holderOf(publicKey: string, audience: CallerRole): Promise<Caller | undefined> {
    const account = addressOf(publicKey);
    const needed = CALLER_KINDS.filter((kind) => kind === audience);
    const others = CALLER_KINDS.filter((kind) => kind !== audience);
    const settings = [this.#rights, this.#declared()];
    for (const kind of [...needed, ...others]) {
      if (kind === 'auditor' && settings.every((rights) => rights?.auditorKeys.includes(publicKey)))
        return { kind, publicKey };
      if (kind === 'subject' && settings.every((rights) => rights?.subjectKeys)) {
        const subject = await this.#store.database.readAtOnce((sql) => subjectOfKey(sql, publicKey));
        if (subject !== undefined) return { kind, subject };
      }
      if (kind === 'producer' && (await this.#dividends?.hasEarnings(account))) return { kind, account };
    }
    return undefined;
  }
}
