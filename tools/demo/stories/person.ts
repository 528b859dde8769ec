/** Plays a person on her Vault's page, by the requests that the page sends. */
import { randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { fromHex, publicKeyOf, sign } from '@scs/protocol/core';
import { PreparedTransaction } from '@scs/protocol/economy';
import { KeySession, Service, Words } from '@scs/vault/internal/rights-api/api.ts';
import { Receipt } from '@scs/vault/internal/rights-api/receipts-api.ts';
import { signed, type Sent } from '@scs/vault/testing/a-rights.ts';

const REPLY_MS = 300_000;

export interface PageAccess {
  /** The page's host and port, and the certificate of its authority. */
  readonly host: string;
  readonly ca: string;
  /** Her secret key, which both signs her in and holds her money. */
  readonly seed: string;
}
type Request = Omit<Sent, 'body'> & { readonly body?: string | Buffer };

/** Each method throws the Vault's refusal. */
export class Person {
  readonly #access: PageAccess;
  #authorization: Readonly<Record<string, string>> = {};

  constructor(access: PageAccess) {
    this.#access = access;
  }

  get(path: string): Promise<unknown> {
    return this.#send({ path });
  }

  async signIn(): Promise<void> {
    const { token } = KeySession.parse(await this.#sendSigned({ method: 'POST', path: '/v1/session' }, 'sig'));
    this.#authorization = { authorization: `Bearer ${token}` };
  }

  async consentTo(usages: readonly string[]): Promise<void> {
    const { notices } = Words.parse(await this.get('/v1/words'));
    for (const usage of usages) {
      const notice = notices.find((shown) => shown.usage === usage)?.digest;
      await this.#sendJson('PUT', `/v1/consents/${usage}`, { state: 'granted', notice });
    }
  }

  async createWallet(): Promise<void> {
    const body = JSON.stringify({ publicKey: publicKeyOf(this.#access.seed) });
    await this.#sendSigned({ method: 'PUT', path: '/v1/account', body }, 'new-key');
  }

  /** Confirms the fields as they were read, and returns them. */
  async addReceipt(photo: Buffer): Promise<Receipt['fields']> {
    const upload = { method: 'POST', path: '/v1/receipts?name=photo.jpg', headers: { 'content-type': 'image/jpeg' } };
    const { document, fields } = Receipt.parse(await this.#send({ ...upload, body: photo }));
    await this.#sendJson('PUT', `/v1/receipts/${document}`, {
      merchant: fields.merchant?.value,
      date: fields.date?.value,
      total: fields.total?.value,
      items: fields.items.map(({ confidence: _confidence, ...item }) => item),
    });
    return fields;
  }

  async collect(): Promise<void> {
    const { seed } = this.#access;
    const prepared = await this.#sendJson('POST', '/v1/wallet/prepare', { action: 'collect' });
    const signature = sign(seed, fromHex(PreparedTransaction.parse(prepared).message));
    await this.#sendJson('POST', '/v1/wallet/submit', { publicKey: publicKeyOf(seed), signature });
  }

  #sendJson(method: string, path: string, body: object): Promise<unknown> {
    return this.#send({ method, path, body: JSON.stringify(body) });
  }

  async #sendSigned(request: Sent, label: 'sig' | 'new-key'): Promise<unknown> {
    const { publicKey: vaultKey } = Service.parse(await this.get('/v1/service'));
    const signing = { seed: this.#access.seed, vaultKey, nonce: randomUUID(), now: Date.now() };
    return this.#send({ ...request, headers: signed(request, signing, label) });
  }

  async #send({ method = 'GET', path, body, headers }: Request): Promise<unknown> {
    const { host, ca } = this.#access;
    const options = {
      method,
      ca,
      headers: { 'content-type': 'application/json', ...this.#authorization, ...headers },
      signal: AbortSignal.timeout(REPLY_MS),
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      https.request(`https://${host}${path}`, options, resolve).on('error', reject).end(body);
    });
    const reply = await text(response);
    if (response.statusCode !== 200) throw new Error(`${method} ${path}: ${reply}`);
    return JSON.parse(reply);
  }
}
