/**
 * Finds all movements of one escrow on a node without an indexer, by binary search over past states
 * (docs/design/settlement.md, "An escrow's statement").
 */
import { firstVersion } from '@scs/proto';
import { sequenceNumberOf, type ContractsAt } from '@scs/proto/aptos';
import { remembered } from '@scs/protocol/core';
import { ScsError } from '../errors.ts';
import { escrowTransactionOf, gapBetween, movementsOf, type Holdings, type Movement } from './escrow-movements.ts';
import { nextBatchAt, parseChainInteger, PRUNED, unlessStatus, type Ledger, type LedgerPoint } from './ledger.ts';

export interface HistoryRequest {
  readonly address: string;
  readonly until: LedgerPoint;
  readonly sinceSeconds?: bigint | undefined;
  /** Versions at which the escrow was probably charged. Each saves a search, and a wrong one changes no sum. */
  readonly hints: readonly bigint[];
}

/** The opening holdings and the movements add up to the closing holdings. */
export interface EscrowHistory {
  readonly opening: Holdings & LedgerPoint;
  readonly closing: Holdings & LedgerPoint;
  /** The oldest comes first. */
  readonly movements: readonly Movement[];
  /** The history begins later than asked, because the node has pruned what came before. */
  readonly isPruned: boolean;
  /** The first batch that is not settled at the close. */
  readonly nextBatch: bigint;
}

class Pruned extends Error {}

/** Each reader takes a ledger version, asks the node once, and throws Pruned. */
const pastOf = (ledger: Ledger, address: string) => {
  const reader = <T>(read: (at: ContractsAt, version: bigint) => Promise<T>) =>
    remembered(async (version: bigint): Promise<T> => {
      const found = await ledger.read("the escrow's history", (at) => unlessStatus(PRUNED, read(at, version)));
      if (found === undefined) throw new Pruned();
      return found;
    });
  return {
    nextBatch: reader(nextBatchAt),
    sequence: reader(({ aptos }, version) => sequenceNumberOf(aptos, address, version)),
    holdings: reader(async ({ aptos, contract }, ledgerVersion): Promise<Holdings> => {
      const [balance, , , , debt] = await aptos.view({
        payload: { function: `${contract}::escrow::account`, functionArguments: [address] },
        options: { ledgerVersion },
      });
      return { balance: parseChainInteger(balance), debt: parseChainInteger(debt) };
    }),
    transaction: reader(async ({ aptos, contract }, ledgerVersion) =>
      escrowTransactionOf(await aptos.getTransactionByVersion({ ledgerVersion }), contract, address),
    ),
  };
};
type Past = ReturnType<typeof pastOf>;

/** An account's state after a version. */
interface Probe extends Holdings {
  readonly version: bigint;
  readonly sequence: bigint;
}

const probe = async (past: Past, version: bigint, knownSequence?: bigint): Promise<Probe> => ({
  version,
  sequence: knownSequence ?? (await past.sequence(version)),
  ...(await past.holdings(version)),
});

/**
 * Equal balances alone prove nothing, since a deposit may equal a fee. But while the owner sends no transaction, her
 * balance can only fall. So a stretch hides nothing if its sequence number stays, and the known movements explain it.
 */
const search = async (
  past: Past,
  from: Probe,
  to: Probe,
  hinted: readonly Movement[],
): Promise<readonly Movement[]> => {
  const known = hinted.filter(({ version }) => from.version < version && version <= to.version);
  const hasSentNothing = from.sequence === to.sequence;
  if (hasSentNothing && !gapBetween(from, to, known)) return known;
  if (to.version - from.version === 1n) return movementsOf(await past.transaction(to.version), from, to);
  const middle = await probe(past, (from.version + to.version) / 2n, hasSentNothing ? to.sequence : undefined);
  return [...(await search(past, from, middle, known)), ...(await search(past, middle, to, known))];
};

/** Returns the version after which the history begins, or undefined if that is before `oldest`. */
const openingVersion = async (
  past: Past,
  { until: { version: newest }, sinceSeconds }: HistoryRequest,
  oldest: bigint,
): Promise<bigint | undefined> => {
  const initialised = await firstVersion({ happenedBy: async (at) => (await past.nextBatch(at)) > 0n, oldest, newest });
  if (sinceSeconds === undefined) return initialised;
  const happenedBy = async (at: bigint): Promise<boolean> => (await past.transaction(at)).seconds >= sinceSeconds;
  if (!(await happenedBy(newest))) return newest;
  const first = await firstVersion({ happenedBy, oldest: initialised ?? oldest, newest });
  return first === undefined ? initialised : first - 1n;
};

const historyAfter = async (past: Past, request: HistoryRequest, oldest: bigint): Promise<EscrowHistory> => {
  const { until, hints } = request;
  const to = await probe(past, until.version);
  const wanted = await openingVersion(past, request, oldest);
  const from = await probe(past, wanted ?? oldest);
  const { seconds } = await past.transaction(from.version);
  const hinted: Movement[] = [];
  for (const version of new Set(hints.toSorted((a, b) => Number(a - b))))
    if (from.version < version && version <= to.version) hinted.push(...(await past.transaction(version)).movements);
  return {
    opening: { ...from, seconds },
    closing: { ...to, seconds: until.seconds },
    movements: await search(past, from, to, hinted),
    isPruned: wanted === undefined,
    nextBatch: await past.nextBatch(to.version),
  };
};

/**
 * A node goes on pruning during the search, and another one behind the same URL may keep less. So each new try leaves
 * out a larger part of the oldest history: none, then a 4096th, and so on.
 */
const LEFT_OUT_OF_4096 = [0n, 1n, 16n, 256n, 2048n];

/** Throws ScsError. */
export const readEscrowHistory = async (ledger: Ledger, request: HistoryRequest): Promise<EscrowHistory> => {
  const past = pastOf(ledger, request.address);
  const newest = request.until.version;
  for (const part of LEFT_OUT_OF_4096) {
    const oldest = await ledger.oldestVersion();
    try {
      if (oldest <= newest) return await historyAfter(past, request, oldest + ((newest - oldest) * part) / 4096n);
    } catch (cause) {
      if (!(cause instanceof Pruned)) throw cause;
    }
  }
  throw new ScsError(
    'ChainUnreachable',
    'The node has pruned history that it claims to have. Give another --chain-url.',
  );
};
