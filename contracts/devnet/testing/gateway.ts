/**
 * A provider's gateway before the devnet. It spreads one URL over nodes that lag and prune, pins
 * clients by a cookie, and draws faults from a seed. Statuses and error codes are aptos-core's.
 *
 * The seed fixes the draws, and not the order of concurrent requests. A simulation runs on the
 * newest state, except for the sender's sequence number.
 */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { readAccount } from '../accounts.ts';
import { DevnetApiError } from '../api-error.ts';
import { hex } from '../bytes.ts';
import type { DevnetChain } from '../chain.ts';
import { readTransaction, type SignedTransaction } from '../transaction.ts';

/** After `lost reply` and `timeout`, the node has done the work. */
const GATEWAY_FAULTS = ['lost request', 'lost reply', 'timeout', 'internal error', 'rate limit'] as const;
/** The mempool drops or delays what it has accepted, or the gateway sends a submission twice. */
export const SUBMISSION_FAULTS = [...GATEWAY_FAULTS, 'full mempool', 'dropped', 'delayed', 'repeated'] as const;
export type Fault = (typeof SUBMISSION_FAULTS)[number];
/** A lying node passes a transaction on, and reports one of these. It never shows what really ran. */
export const LIES = ['overtaken', 'expired', 'invalid', 'full mempool', 'aborted', 'garbled'] as const;
export type Lie = (typeof LIES)[number];

export interface Conditions {
  /** The lag of each node. */
  readonly lagsMs: readonly number[];
  /** The nodes prune older history. */
  readonly keptMs: number;
  /** The chance that the balancer ignores its cookie. */
  readonly reroutes: number;
  /** The chance of a fault in a read. */
  readonly readFaults: number;
  readonly submissionFaults: number;
  /** The chance of an absurd estimate of the gas price. */
  readonly spikes: number;
  /** A transaction that offers less stays in the mempool. */
  readonly marketPrice: number;
  /** The chance that the node lies about a submission. The seed chooses among `lies`. */
  readonly lying: number;
  readonly lies: readonly Lie[];
}
export const CALM: Conditions = {
  lagsMs: [0],
  keptMs: Infinity,
  reroutes: 0,
  readFaults: 0,
  submissionFaults: 0,
  spikes: 0,
  marketPrice: 100,
  lying: 0,
  lies: LIES,
};
export const ROUGH: Conditions = {
  ...CALM,
  lagsMs: [0, 500, 2_500],
  keptMs: 60_000,
  reroutes: 0.1,
  readFaults: 0.03,
  submissionFaults: 0.4,
  spikes: 0.3,
};

const ABSURD_PRICE = 400_000;
const DELAY_MS = 1_500;
const SEQUENCE_NUMBER_OFFSET = 32;

interface Reply {
  readonly status: number;
  readonly json: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}
interface Asked {
  readonly url: URL;
  readonly contentType: string;
  readonly body: Buffer<ArrayBuffer>;
}
interface NodeView {
  readonly index: number;
  readonly timeUs: number;
  readonly version: number;
  readonly oldest: number;
}
interface Waiting {
  readonly node: number;
  readonly body: Buffer;
  readonly transaction: SignedTransaction;
  readonly dueUs: number;
}

const failure = (status: number, error_code: string): Reply => ({ status, json: { message: error_code, error_code } });
const pending = (status: number, id: string): Reply => ({ status, json: { type: 'pending_transaction', hash: id } });

export class Gateway {
  conditions = CALM;
  /** Chooses a fault for a path, such as `/v1/transactions`, before the seed does. */
  script: (path: string) => Fault | undefined = () => undefined;
  /** With another value than the devnet's, programs take the chain for Aptos itself. */
  gitHash: string | undefined;
  readonly asked: string[] = [];
  readonly played = new Set<Fault>();
  /** The API, ending in `/v1`, once it listens. */
  url = '';
  readonly #chain: DevnetChain;
  readonly #upstream: string;
  readonly #seed: number;
  readonly #mempool = new Map<string, Waiting>();
  /** The lies told so far, by hash. */
  readonly #lied = new Map<string, { readonly lie: Lie; readonly transaction: SignedTransaction }>();
  #draws = 0;
  readonly #server = createServer({ keepAliveTimeout: 30_000 }, (request, response) => {
    const send = (reply?: Reply): void => {
      if (!reply) return void response.destroy();
      response.writeHead(reply.status, { 'content-type': 'application/json', ...reply.headers });
      response.end(JSON.stringify(reply.json));
    };
    this.#answer(request).then(send, (error: unknown) => send({ status: 502, json: String(error) }));
  });

  constructor(devnet: { readonly chain: DevnetChain; readonly url: string }, seed = 1) {
    this.#chain = devnet.chain;
    this.#upstream = devnet.url;
    this.#seed = seed;
  }

  async listen(port = 0, host = '127.0.0.1'): Promise<this> {
    await once(this.#server.listen(port, host), 'listening');
    this.url = `http://${host}:${(this.#server.address() as AddressInfo).port}/v1`;
    return this;
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }

  /** Plays these faults on the next submissions, and then `afterwards` on all requests. */
  failSubmissions(faults: readonly Fault[], afterwards?: Fault): void {
    const left = [...faults];
    this.script = (path) => {
      if (left.length === 0) return afterwards;
      return path === '/v1/transactions' ? left.shift() : undefined;
    };
  }

  #random(): number {
    return hash('sha256', `${this.#seed}/${this.#draws++}`, 'buffer').readUInt32BE() / 2 ** 32;
  }

  #drawFault(path: string): Fault | undefined {
    const { readFaults, submissionFaults } = this.conditions;
    const [chance, faults] =
      path === '/v1/transactions' ? [submissionFaults, SUBMISSION_FAULTS] : [readFaults, GATEWAY_FAULTS];
    return this.#random() < chance ? faults[Math.floor(this.#random() * faults.length)] : undefined;
  }

  #versionAt(timeUs: number): number {
    let [low, high] = [0, this.#chain.tip().lastVersion];
    while (low < high) {
      const version = Math.ceil((low + high) / 2);
      if (this.#chain.store.block({ version })!.timeUs <= timeUs) low = version;
      else high = version - 1;
    }
    return low;
  }

  #route(cookie = ''): NodeView {
    const { lagsMs, keptMs, reroutes } = this.conditions;
    const pinned = Number(/node=(\d+)/.exec(cookie)?.[1]);
    const stays = pinned < lagsMs.length && this.#random() >= reroutes;
    const index = stays ? pinned : Math.floor(this.#random() * lagsMs.length);
    const timeUs = this.#chain.nowUs() - 1_000 * lagsMs[index]!;
    return { index, timeUs, version: this.#versionAt(timeUs), oldest: this.#versionAt(timeUs - 1_000 * keptMs) };
  }

  async #answer(request: IncomingMessage): Promise<Reply | undefined> {
    const url = new URL(this.#upstream + request.url);
    const asked = { url, contentType: request.headers['content-type'] ?? '', body: await buffer(request) };
    // The faucet and the pod's probes are no part of a provider's service.
    if (url.pathname === '/fund' || request.headers['user-agent']?.startsWith('kube-probe')) return this.#pass(asked);
    this.asked.push(url.pathname);
    this.#drainMempool();
    const fault = this.script(url.pathname) ?? this.#drawFault(url.pathname);
    if (fault) this.played.add(fault);
    if (fault === 'lost request') return undefined;
    if (fault === 'internal error') return failure(500, 'internal_error');
    if (fault === 'rate limit') return { status: 429, json: 'rate limit exceeded', headers: { 'retry-after': '1' } };
    const node = this.#route(request.headers.cookie);
    const reply = await (url.pathname === '/v1/transactions'
      ? this.#submit(asked, node, fault)
      : this.#read(asked, node));
    if (fault === 'lost reply') return undefined;
    if (fault === 'timeout') return { status: 504, json: 'upstream request timeout' };
    const headers = {
      'set-cookie': `node=${node.index}; Path=/; HttpOnly`,
      'x-aptos-chain-id': String(this.#chain.chainId),
      'x-aptos-ledger-version': String(node.version),
      'x-aptos-ledger-oldest-version': String(node.oldest),
      'x-aptos-ledger-timestampusec': String(node.timeUs),
    };
    return { ...reply, headers };
  }

  async #pass({ url, contentType, body }: Asked): Promise<Reply> {
    const post = { method: 'POST', headers: { 'content-type': contentType }, body };
    const answer = await fetch(url, body.length > 0 ? post : {});
    return { status: answer.status, json: await answer.json() };
  }

  async #read(asked: Asked, node: NodeView): Promise<Reply> {
    const path = asked.url.pathname.replace(/^\/v1\/?/, '');
    if (path === '') return this.#ledger(asked, node);
    if (path.includes('by_hash/')) return this.#byHash(asked, node);
    const unused = this.#numberCalledUnused(path);
    if (unused !== undefined) return { status: 200, json: { sequence_number: `${unused}` } };
    if (path === 'estimate_gas_price') {
      const { spikes, marketPrice } = this.conditions;
      return { status: 200, json: { gas_estimate: this.#random() < spikes ? ABSURD_PRICE : marketPrice } };
    }
    if (path === 'transactions/simulate') {
      const transaction = readTransaction(asked.body);
      if (this.#seemsUnused(transaction, node))
        asked.body.writeBigUInt64LE(this.#chain.nextSequence(transaction.sender), SEQUENCE_NUMBER_OFFSET);
      return this.#pass(asked);
    }
    const [, kind = 'version', inPath] = /^(block|transaction)s\/by_version\/(\d+)/.exec(path) ?? [];
    const version = Number(inPath ?? asked.url.searchParams.get('ledger_version') ?? node.version);
    if (version > node.version) return failure(404, `${kind}_not_found`);
    if (version < node.oldest) return failure(410, 'version_pruned');
    asked.url.searchParams.set('ledger_version', String(version));
    return this.#pass(asked);
  }

  async #ledger(asked: Asked, { version, oldest, timeUs }: NodeView): Promise<Reply> {
    const own = { ledger_version: `${version}`, oldest_ledger_version: `${oldest}`, ledger_timestamp: `${timeUs}` };
    return {
      status: 200,
      json: Object.assign({}, (await this.#pass(asked)).json, own, this.gitHash && { git_hash: this.gitHash }),
    };
  }

  async #byHash(asked: Asked, node: NodeView): Promise<Reply> {
    const id = asked.url.pathname.split('/').at(-1)!;
    const { lie } = this.#lied.get(id) ?? {};
    if (lie === 'aborted')
      return { status: 200, json: { type: 'user_transaction', hash: id, success: false, vm_status: 'Out of gas' } };
    if (lie === 'garbled') return { status: 200, json: { type: 'user_transaction', hash: id, success: true } };
    if (lie) return failure(404, 'transaction_not_found');
    const stored = this.#chain.store.transaction({ hash: Buffer.from(id.slice(2), 'hex') });
    if (stored && stored.version >= node.oldest && stored.version <= node.version) return this.#pass(asked);
    return this.#mempool.get(id)?.node === node.index ? pending(200, id) : failure(404, 'transaction_not_found');
  }

  /** Returns the sequence number that the node claims for an account, until its lie "expired" has had time to work. */
  #numberCalledUnused(path: string): bigint | undefined {
    return [...this.#lied.values()].find(
      ({ lie, transaction: { sender, expirationSecs } }) =>
        lie === 'expired' && path === `accounts/${hex(sender)}` && this.#chain.clockSecs() < expirationSecs + 5n,
    )?.transaction.sequenceNumber;
  }

  /** Returns the false reply to a submission, or undefined if the node is honest about it. */
  async #lieAbout(asked: Asked, transaction: SignedTransaction): Promise<Reply | undefined> {
    const { lying, lies } = this.conditions;
    const id = hex(transaction.hash);
    if (!this.#lied.has(id) && lying > 0 && this.#random() < lying) {
      this.#lied.set(id, { lie: lies[Math.floor(this.#random() * lies.length)]!, transaction });
      await this.#pass(asked);
      await fetch(`${this.#upstream}/v1/transactions/wait_by_hash/${id}`).then((answer) => answer.json());
    }
    const { lie } = this.#lied.get(id) ?? {};
    if (lie === 'invalid') return failure(400, 'vm_error');
    if (lie === 'full mempool') return failure(507, 'mempool_is_full');
    return lie && pending(202, id);
  }

  /** Whether the sequence number is used, and the node does not know that yet. */
  #seemsUnused({ sender, sequenceNumber }: SignedTransaction, { version }: NodeView): boolean {
    const known = readAccount((key) => this.#chain.store.read(key, version), sender).sequenceNumber;
    return known <= sequenceNumber && sequenceNumber < this.#chain.nextSequence(sender);
  }

  async #submit(asked: Asked, node: NodeView, fault: Fault | undefined): Promise<Reply> {
    if (fault === 'full mempool') return failure(507, 'mempool_is_full');
    const transaction = readTransaction(asked.body);
    const id = hex(transaction.hash);
    const lie = await this.#lieAbout(asked, transaction);
    if (lie) return lie;
    if (fault === 'dropped' || this.#seemsUnused(transaction, node)) return pending(202, id);
    if (fault === 'delayed' || transaction.gasUnitPrice < this.conditions.marketPrice) {
      const dueUs = this.#chain.nowUs() + 1_000 * DELAY_MS;
      this.#mempool.set(id, { node: node.index, body: asked.body, transaction, dueUs });
      return pending(202, id);
    }
    if (fault === 'repeated') await this.#pass(asked);
    return this.#pass(asked);
  }

  #drainMempool(): void {
    for (const [id, { body, transaction, dueUs }] of this.#mempool) {
      const waits = dueUs > this.#chain.nowUs() || transaction.gasUnitPrice < this.conditions.marketPrice;
      if (waits && transaction.expirationSecs > this.#chain.clockSecs()) continue;
      this.#mempool.delete(id);
      try {
        this.#chain.submit(body);
      } catch (error) {
        // It has expired, or its sequence number is used.
        if (!(error instanceof DevnetApiError)) throw error;
      }
    }
  }
}
