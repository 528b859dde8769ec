/** A fullnode on loopback that shows the past of one escrow. Each ledger version takes an hour, from 1970 on. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import * as z from 'zod';
import { onTestFinished } from 'vitest';

export const CONTRACT = `0x${'c'.repeat(64)}`;
export const OWNER = `0x${'a'.repeat(64)}`;
export const HOUR_SECONDS = 3600n;

/** A transaction and its amount in base units. An `idle` one is the owner's, and leaves her escrow alone. */
export type Happening = readonly [kind: 'deposit' | 'withdrawal' | 'fee' | 'write-off' | 'idle', amount: bigint];

interface State {
  readonly balance: bigint;
  readonly debt: bigint;
  readonly sequence: number;
  readonly nextBatch: number;
  readonly events: readonly object[];
}
const EMPTY: State = { balance: 0n, debt: 0n, sequence: 0, nextBatch: 1, events: [] };

const least = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const event = (name: string, fields: Readonly<Record<string, bigint | number>>) => ({
  type: `${CONTRACT}::${name}`,
  data: { account: OWNER, ...Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, `${value}`])) },
});

/** Follows the contracts: a deposit repays a debt first, and a fee above the balance is advanced. */
const stateAfter = (before: State, [kind, amount]: Happening): State => {
  const { balance, debt, sequence, nextBatch } = before;
  const sent = { ...before, sequence: sequence + 1, events: [] };
  const repaid = least(debt, amount);
  const taken = least(balance, amount);
  if (kind === 'idle') return sent;
  if (kind === 'write-off') return { ...before, debt: 0n, events: [] };
  if (kind === 'withdrawal')
    return { ...sent, balance: balance - taken, events: [event('escrow::Withdrawn', { amount: taken })] };
  if (kind === 'deposit') {
    const events = [event('escrow::Deposited', { amount, repaid })];
    return { ...sent, balance: balance + amount - repaid, debt: debt - repaid, events };
  }
  const events = [
    event('escrow::Charged', { taken, advanced: amount - taken }),
    event('settlement::BatchSettled', { number: nextBatch, task_count: 1 }),
  ];
  return { balance: balance - taken, debt: debt + amount - taken, sequence, nextBatch: nextBatch + 1, events };
};

const ACCOUNT_VIEW = { name: 'account', is_view: true, generic_type_params: [], params: ['address'], return: [] };

export interface NodeOptions {
  readonly newest?: number;
  /** The version at which the contracts were initialised. */
  readonly initialised?: number;
  /** The oldest version that the node claims to have. */
  readonly oldest?: number;
  /** The oldest version that it really has. */
  readonly kept?: number;
  /** Each request for a past version fails with this HTTP status. */
  readonly failsWith?: number;
}

/** `happenings` are by their versions. `asked` gathers the requests for the past, as in `view 12`. */
export const anEscrowNode = async (happenings: Readonly<Record<number, Happening>>, options: NodeOptions = {}) => {
  const { newest = 64, initialised = 4, oldest = 0, kept = oldest, failsWith } = options;
  const states = [EMPTY];
  for (let version = 1; version <= newest; version++) {
    const before = states.at(-1)!;
    const happening = happenings[version];
    states.push(happening ? stateAfter(before, happening) : { ...before, events: [] });
  }
  const timeOf = (version: number): string => `${BigInt(version) * HOUR_SECONDS * 1_000_000n}`;
  const asked: string[] = [];

  const answer = ({ pathname, searchParams }: URL): [status: number, body: unknown] => {
    const path = decodeURIComponent(pathname);
    if (path.endsWith('/module/escrow')) return [200, { abi: { exposed_functions: [ACCOUNT_VIEW] } }];
    const named = searchParams.get('ledger_version') ?? /by_version\/(\d+)$/.exec(path)?.[1];
    if (named === undefined) {
      const versions = { ledger_version: `${newest}`, oldest_ledger_version: `${oldest}` };
      return [200, { chain_id: 4, ledger_timestamp: timeOf(newest), ...versions }];
    }
    const version = Number(named);
    const kind = /view|transaction|resource/.exec(path)?.[0] ?? 'sequence';
    asked.push(`${kind} ${version}`);
    if (failsWith) return [failsWith, { message: 'It fails.' }];
    if (version < kept) return [410, { error_code: 'version_pruned' }];
    const state = states[version];
    if (!state) return [404, { error_code: 'version_not_found' }];
    if (kind === 'view') return [200, [`${state.balance}`, '0', '0', '0', `${state.debt}`]];
    if (kind === 'sequence') return [200, { sequence_number: `${state.sequence}` }];
    const hash = `0x${named.padStart(64, '0')}`;
    if (kind === 'transaction')
      return [200, { version: named, hash, timestamp: timeOf(version), events: state.events }];
    const exists = version >= initialised && path.endsWith(`${CONTRACT}::settlement::Settlements`);
    return exists ? [200, { data: { next: `${state.nextBatch}` } }] : [404, { error_code: 'resource_not_found' }];
  };
  const server = createServer((request, response) => {
    const [status, body] = answer(new URL(request.url!, 'http://127.0.0.1'));
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const { port } = z.object({ port: z.number() }).parse(server.address());
  return { url: `http://127.0.0.1:${port}/v1`, asked };
};
