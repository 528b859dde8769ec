/** The signed-in person, and her requests. Her token lasts as long as the browser's tab. */
import type { Reply, Service } from '../api.ts';
import { companyOf } from '../format.ts';
import { common, signIn } from '../texts.ts';
import type { Key } from './key.ts';
import { sentenceOf, type Problem } from './refusals.ts';
import { signedHeaders } from './signing.ts';

export interface Identity extends Reply<'session'> {
  readonly isByKey: boolean;
}
type Readable =
  | 'consents'
  | 'words'
  | 'offers'
  | 'receipts'
  | 'held'
  | 'uses'
  | 'keys'
  | 'earnings'
  | 'dividends'
  | 'wallet';

const STORED = 'identity';

/** Returns the Vault's code for a refusal. */
export const codeOf = (error: unknown): unknown => (error instanceof Error ? error.cause : undefined);

/** Throws an Error with a sentence for people. */
const request = async (path: string, options: RequestInit = {}): Promise<Response> => {
  const response = await fetch(path, { ...options, credentials: 'omit' }).catch(() => undefined);
  if (!response) throw new Error(common.unreachable);
  if (response.ok) return response;
  const problem = (await response.json().catch(() => ({}))) as Problem;
  throw new Error(sentenceOf(problem), { cause: problem.code });
};

export class Session {
  readonly service: Service;
  readonly company: string;
  readonly hasRewards: boolean;
  identity = (JSON.parse(sessionStorage.getItem(STORED) ?? 'null') as Identity | null) ?? undefined;
  /** The key that she used last. A reload forgets it. */
  key: Key | undefined;
  onChange?: (identity: Identity | undefined) => void;
  onExpired?: () => void;
  /** The Vault's clock less this device's. */
  readonly #aheadMs: number;

  private constructor(service: Service, vaultTimeMs: number) {
    this.service = service;
    this.company = companyOf(service.vault);
    this.hasRewards = service.receipts !== undefined && !service.chainless;
    this.#aheadMs = vaultTimeMs - Date.now();
  }
  static async open(): Promise<Session> {
    const response = await request('/v1/service');
    return new Session((await response.json()) as Service, Date.parse(response.headers.get('date')!));
  }

  /** Signs in, or out. */
  become(identity: Identity | undefined, key?: Key): void {
    this.identity = identity;
    this.key = key;
    if (identity) sessionStorage.setItem(STORED, JSON.stringify(identity));
    else sessionStorage.removeItem(STORED);
    this.onChange?.(identity);
  }

  /** Forgets the token at once. Returns false if the Vault may still accept it. */
  signOut(): Promise<boolean> {
    const headers = { authorization: `Bearer ${this.identity!.token}` };
    this.become(undefined);
    return request('/v1/session', { method: 'DELETE', headers, keepalive: true }).then(
      () => true,
      (error: unknown) => codeOf(error) === 'Unauthenticated',
    );
  }

  /** The Vault's clock, which may be better than this device's. */
  now(): number {
    return Date.now() + this.#aheadMs;
  }

  async signInWith(key: Key): Promise<void> {
    const method = 'POST';
    const path = '/v1/session';
    const headers = await signedHeaders(key, 'sig', { method, path }, this.#vault());
    const response = await request(path, { method, headers }).catch((error: unknown) => {
      throw codeOf(error) === 'Unauthenticated' ? new Error(signIn.unknownKey) : error;
    });
    this.become({ ...((await response.json()) as Reply<'session'>), isByKey: true }, key);
  }

  get<Name extends Readable>(name: Name, query = ''): Promise<Reply<Name>> {
    return this.ask('GET', `/v1/${name}${query}`);
  }
  async ask<T>(method: string, path: string, content?: object): Promise<T> {
    const body = content instanceof Blob ? content : content && JSON.stringify(content);
    return (await (await this.#send(method, path, body)).json()) as T;
  }
  async file(path: string): Promise<Blob> {
    return (await this.#send('GET', path)).blob();
  }
  /** Sends a public key, with the signature that proves it to be hers. */
  async register<T>(method: string, path: string, key: Key, oldKey?: Key): Promise<T> {
    const body = JSON.stringify({ publicKey: key.publicKey });
    const headers = await signedHeaders(key, 'new-key', { method, path, body }, this.#vault());
    const old = oldKey && (await signedHeaders(oldKey, 'old-key', { method, path, body }, this.#vault()));
    if (old) for (const name of ['signature-input', 'signature']) headers[name] += `, ${old[name]}`;
    return (await (await this.#send(method, path, body, headers)).json()) as T;
  }

  #vault() {
    return { publicKey: this.service.publicKey, nowMs: this.now() };
  }

  async #send(
    method: string,
    path: string,
    body?: Blob | string,
    signed: Record<string, string> = {},
  ): Promise<Response> {
    const { identity } = this;
    if (!identity) throw new Error(signIn.signedOut);
    const type = body instanceof Blob ? 'application/octet-stream' : 'application/json';
    const headers = { authorization: `Bearer ${identity.token}`, ...(body && { 'content-type': type }), ...signed };
    const response = await request(path, { method, headers, body: body ?? null }).catch((error: unknown) => {
      if (codeOf(error) !== 'Unauthenticated' || this.identity !== identity) throw error;
      this.become(undefined);
      this.onExpired?.();
      throw new Error(signIn.expired);
    });
    // On a shared device, a late answer must not show up for the next person.
    if (this.identity !== identity) throw new Error(signIn.signedOut);
    return response;
  }
}
