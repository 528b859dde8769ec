/**
 * The store operations of random walks. Arguments and results are plain values, so they can cross a
 * process boundary.
 */
import type { VaultStore } from '../store/vault-store.ts';
import { bought, DOMAIN, fill } from './a-store.ts';

const LIMIT = 100n;
export const storeCalls = {
  reserve: async (store: VaultStore, task: string, ask: bigint): Promise<boolean> => {
    const asked = { task, submitter: 'x', nonce: task, domain: DOMAIN, usage: 'marketing' as const, ask, limit: LIMIT };
    return (await store.reserve(asked)).ok;
  },
  commit: (store: VaultStore, task: string, used: bigint): Promise<void> => store.commit(task, used, 1n),
  release: (store: VaultStore, task: string): Promise<void> => store.release(task),
  refresh: async (store: VaultStore, task: string): Promise<void> => void (await store.refresh(task)),
  replenish: (store: VaultStore, times: number): Promise<void> => store.replenish('marketing', times),
  consent: (store: VaultStore, subject: string, state: 'granted' | 'revoked'): Promise<void> =>
    store.consent({ subject, usage: 'marketing', state, time: 1_700_000_000_000 }),
  erase: async (store: VaultStore, subject: string): Promise<void> => void (await store.erase(subject)),
  /** Never the same file twice: a file that was imported is not imported again. */
  upload: (store: VaultStore, subject: string, upload: number): Promise<void> =>
    fill(
      store,
      [
        {
          ...bought(subject),
          day: `2017-03-${String(1 + (upload % 28)).padStart(2, '0')}`,
          commodity: `goods ${upload}`,
        },
      ],
      [],
    ),
  journalLength: async (store: VaultStore): Promise<bigint> => (await store.journal()).sequence,
  /**
   * Returns the nonzero charges by account ID, which includes erased subjects, and the bound
   * that the writer assumes for them.
   */
  accounts: async (store: VaultStore) => {
    const rows = await store.database.read((sql) =>
      sql.rows("SELECT id, reserved, spent FROM ledger WHERE usage = 'marketing' AND reserved + spent > 0 ORDER BY id"),
    );
    return {
      rows: rows.map((r) => ({ id: Number(r['id']), reserved: r['reserved'] as bigint, spent: r['spent'] as bigint })),
      highest: await store.inspectCache((cache) => cache.highestCharge('marketing')),
    };
  },
} as const;

export type Call = keyof typeof storeCalls;
type Arguments<F> = F extends (store: VaultStore, ...given: infer G) => unknown ? G : never;
type Calls = {
  readonly [C in Call]: {
    readonly given: Arguments<(typeof storeCalls)[C]>;
    readonly got: Awaited<ReturnType<(typeof storeCalls)[C]>>;
  };
};
export type Given<C extends Call> = Calls[C]['given'];
export type Got<C extends Call> = Calls[C]['got'];
export interface Asked<C extends Call = Call> {
  readonly what: C;
  readonly given: Given<C>;
}
/** The same table, typed for a generic call. */
const byCall: { readonly [C in Call]: (store: VaultStore, ...given: Given<C>) => Promise<Got<C>> } = storeCalls;
export const carryOut = <C extends Call>(store: VaultStore, { what, given }: Asked<C>): Promise<Got<C>> =>
  byCall[what](store, ...given);
