/** A node without a server. A test replaces the answer of any route, and its clock skips every pause. */
import { Aptos, AptosConfig, Deserializer, Network, RawTransaction, type ClientRequest } from '@aptos-labs/ts-sdk';
import { skippingClock } from '@scs/runtime/testing/fake-clock.ts';

interface Answer {
  readonly status?: number;
  readonly data: unknown;
  readonly headers?: object;
}
/** An error is thrown by the transport. */
export type Reply = Answer | Error;
export interface Asked {
  readonly path: string;
  readonly params: unknown;
  readonly body: unknown;
}
export type Route = (asked: Asked) => Reply;

export const NODE_URL = 'http://node.invalid/v1';
export const START_SECONDS = 1_000_000n;
const START_MS = 1_000_000_000;

export const anAptosWith = (route: Route): Aptos => {
  const provider = async <Req, Res>({ url, params, body }: ClientRequest<Req>) => {
    const reply = route({ path: decodeURIComponent(url.slice(NODE_URL.length + 1)), params, body });
    if (reply instanceof Error) throw reply;
    return { status: 200, statusText: '', headers: {}, ...reply, data: reply.data as Res };
  };
  const config = new AptosConfig({ network: Network.CUSTOM, client: { provider } });
  return new Aptos(Object.assign(config, { fullnode: NODE_URL }));
};

/** Answers by these in turn, and then always by the last one. */
export const inTurn = (...replies: (Reply | Route)[]): Route => {
  return (asked) => {
    const next = replies.length > 1 ? replies.shift()! : replies[0]!;
    return typeof next === 'function' ? next(asked) : next;
  };
};

export const failure = (status: number, error_code = '', message = ''): Answer => ({
  status,
  data: { error_code, message },
});
export const absent = (oldest = 0, newest = 1_000): Answer => ({
  ...failure(404, 'transaction_not_found'),
  headers: { 'x-aptos-ledger-oldest-version': `${oldest}`, 'x-aptos-ledger-version': `${newest}` },
});
export const PENDING: Reply = { data: { type: 'pending_transaction' } };
export const committed =
  (vm_status = 'Executed successfully'): Route =>
  ({ path }) => ({ data: { type: 'user_transaction', hash: path.split('/').at(-1), vm_status } });
/** Without a status, the call succeeds. */
export const simulation = (vm_status?: string, max_gas_amount = '2000000'): Reply => ({
  data: [{ success: !vm_status, vm_status: vm_status ?? 'Executed successfully', gas_used: '100000', max_gas_amount }],
});

export const transactionIn = ({ body }: Asked): RawTransaction => {
  if (!(body instanceof Uint8Array)) throw new TypeError('The request has no transaction.');
  return RawTransaction.deserialize(new Deserializer(body));
};

const PATHS = [
  ['ledger', /^$/],
  ['price', /^estimate_gas_price$/],
  ['account', /^accounts\/\w+$/],
  ['balance', /^accounts\/\w+\/balance\/0x1::aptos_coin::AptosCoin$/],
  ['simulate', /^transactions\/simulate$/],
  ['submit', /^transactions$/],
  ['lookUp', /^transactions\/wait_by_hash\/\w+$/],
] as const;
type RouteName = (typeof PATHS)[number][0];

/** By default, it serves chain 4 at version 1,000, and commits each transaction at once. */
export class ScriptedNode {
  readonly clock = skippingClock(START_MS);
  /** The chain's time minus that of the clock. */
  aheadMs = 0;
  readonly routes: Record<RouteName, Route | Reply>;
  readonly #asked: (Asked & { readonly route: RouteName })[] = [];

  readonly aptos = anAptosWith((asked) => {
    const name = PATHS.find(([, path]) => path.test(asked.path))?.[0];
    if (!name) return failure(404);
    this.#asked.push({ ...asked, route: name });
    return inTurn(this.routes[name])(asked);
  });

  constructor(routes: Partial<ScriptedNode['routes']> = {}) {
    const timeUs = (): string => `${(this.clock.now() + this.aheadMs) * 1_000}`;
    this.routes = {
      ledger: () => ({ data: { chain_id: 4, ledger_version: '1000', ledger_timestamp: timeUs() } }),
      price: { data: { gas_estimate: 100 } },
      account: { data: { sequence_number: '7' } },
      balance: { data: 10 ** 12 },
      simulate: simulation(),
      submit: PENDING,
      lookUp: committed(),
      ...routes,
    };
  }

  get elapsedMs(): number {
    return this.clock.now() - START_MS;
  }

  asked(name: RouteName): Asked[] {
    return this.#asked.filter(({ route }) => route === name);
  }
}
