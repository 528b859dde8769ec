/**
 * Keeps the store's legal bases equal to the manifest's, and each source's people equal to those who
 * have a record from it (rule C4).
 *
 * A change that covers fewer people takes effect at once. A change that covers more, whether a new
 * usage or a new person, waits until the sources of consents have been read.
 */
import { isDeepStrictEqual } from 'node:util';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Source } from '@scs/protocol/resources';
import type { Sql } from '../store/database/database.ts';
import { Mutex } from '../store/database/mutex.ts';
import { IMPORT_ID_COLUMN } from '../store/database/schema.ts';
import { storedBases, type StatedBasis } from '../store/subjects/bases.ts';
import { countObjectors, countUncovered, standingSql } from '../store/subjects/consents.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { folderOf } from './readers/file-store.ts';
import { hasSameBasis, namesOf } from './rival-sources.ts';
import type { SourceState } from './schedule.ts';
import { addPeople, coveredSql, importsSql, keyOf, ownPeopleSql, peopleSql, type Origin } from './source-people.ts';

/**
 * Returns the path that the source had when it got its name, unless another source of the table is known by it.
 * `stored` has that path before any later one.
 */
const firstPathOf = ({ domain, name }: Source, all: readonly Source[], stored: readonly StatedBasis[]): string[] => {
  const prefix = `${domain} `;
  const first = stored.find(({ source, named }) => named === name && source.startsWith(prefix));
  const path = first?.source.slice(prefix.length);
  if (path === undefined) return [];
  const isTaken = all.some((other) => other.domain === domain && other.name !== name && namesOf(other).includes(path));
  return isTaken ? [] : [path];
};
/**
 * A source that was given a name later has earlier imports under its path, even after it has moved.
 * They may be another's if a source with other terms has that path too, as in a second bucket.
 */
const originsOf = (source: Source, all: readonly Source[], stored: readonly StatedBasis[]): Origin[] => {
  const { domain, grant, basis } = source;
  if (domain === undefined || !grant || !basis) return [];
  const others = all.filter((other) => other.domain === domain && !hasSameBasis(source, other));
  const taken = new Set(others.flatMap(namesOf));
  const names = new Set([...firstPathOf(source, all, stored), ...namesOf(source)]);
  return [...names].flatMap((name) => (taken.has(name) ? [] : { domain, name }));
};
const basesOf = (
  source: Source,
  all: readonly Source[],
  stored: readonly StatedBasis[],
): Omit<StatedBasis, 'since'>[] =>
  originsOf(source, all, stored).flatMap((origin) => {
    const named = origin.name === source.name ? null : (source.name ?? null);
    return source.grant!.map((usage) => ({ source: keyOf(origin), usage, basis: source.basis!.trim(), named }));
  });
const isSameUse = (a: Omit<StatedBasis, 'since'>, b: Omit<StatedBasis, 'since'>): boolean =>
  a.source === b.source && a.usage === b.usage;

const newcomersSql = (origin: Origin, lastImport: bigint): string =>
  `(FROM ${ownPeopleSql(origin, lastImport)} ANTI JOIN ${coveredSql([keyOf(origin)])} USING (id))`;

/** Whether a record for which `condition` holds is of a person with neither a decision nor a basis for a usage of the source. */
const hasUndecided = async (sql: Sql, { domain, grant }: Source, condition: string): Promise<boolean> => {
  const known = standingSql(({ reason }) => reason !== 'undecided');
  for (const usage of grant!)
    if (await sql.hasRows(`${peopleSql(domain!, condition)} ANTI JOIN ${known} USING (id)`, { usage })) return true;
  return false;
};

/** Changes whenever records are imported, or an import is taken back or waived. */
interface RecordsMark {
  readonly lastImport: bigint;
  readonly takenBack: bigint;
  readonly waived: bigint;
}
export const recordsMarkOf = async (sql: Sql): Promise<RecordsMark> => ({
  lastImport: await sql.bigint("SELECT coalesce(max(id), 0) FROM import_reports WHERE kind = 'records'"),
  takenBack: await sql.countRows('import_reports WHERE taken_back IS NOT NULL'),
  waived: await sql.countRows('lost_imports WHERE waived IS NOT NULL'),
});

export class SourceBases {
  readonly #store: VaultStore;
  readonly #sources: () => readonly Source[];
  readonly #lock = new Mutex();
  #stored: StatedBasis[] | undefined;
  /** The bases as `follow` last found them. Unlike `#stored`, they stay during a write. */
  #known: readonly StatedBasis[] = [];

  /** `sources` returns those that the manifest has now. */
  constructor(store: VaultStore, sources: () => readonly Source[]) {
    this.#store = store;
    this.#sources = sources;
  }

  /** Ends the bases that the manifest no longer states. It waits for no read and no import, and returns the rest. */
  follow(): Promise<readonly StatedBasis[]> {
    return this.#state(() => null);
  }

  /** `sinceOf` gives the time from which a basis that is not yet in force covers people, or null. */
  #state(sinceOf: (basis: Omit<StatedBasis, 'since'>) => bigint | null): Promise<readonly StatedBasis[]> {
    return this.#lock.run(async () => {
      const stored = (this.#stored ??= await this.#store.database.read(storedBases));
      this.#known = stored;
      const all = this.#sources();
      const bases = all
        .flatMap((source) => basesOf(source, all, stored))
        .map((basis) => ({ ...basis, since: stored.find((one) => isSameUse(one, basis))?.since ?? sinceOf(basis) }));
      if (isDeepStrictEqual(bases, stored)) return stored;
      this.#stored = undefined;
      await this.#store.stateBases(bases);
      this.#stored = bases;
      this.#known = bases;
      return bases;
    });
  }

  #origins(source: Source, all: readonly Source[]): Origin[] {
    return originsOf(source, all, this.#known).filter(({ domain }) => this.#store.storedColumns.has(domain));
  }

  /**
   * Says whether the source's basis has yet to reach somebody. It covers nobody, and its people are
   * `elsewhere`, if its files had all come before by a command or another source.
   */
  coverOf(source: Source, all: readonly Source[], lastImport: bigint): Promise<NonNullable<SourceState['cover']>> {
    const origins = this.#origins(source, all);
    return this.#store.database.read(async (sql) => {
      const waiting = (await storedBases(sql)).filter(({ since }) => since === null).map((basis) => basis.source);
      let hasImports = false;
      for (const origin of origins) {
        const uncovered = (waiting.includes(keyOf(origin)) ? ownPeopleSql : newcomersSql)(origin, lastImport);
        if (await sql.hasRows(uncovered)) return 'waiting';
        hasImports ||= await sql.hasRows(importsSql(origin));
      }
      if (origins.length === 0) return 'made';
      if (hasImports) return this.reachOf(sql, source, all);
      return (await hasUndecided(sql, source, 'true')) ? 'elsewhere' : 'made';
    });
  }

  /** A basis in force holds only `partly` if files at its path came under a name that no source has, as after a renaming. */
  async reachOf(sql: Sql, source: Source, all: readonly Source[]): Promise<'made' | 'partly'> {
    const { domain, path } = source;
    if (domain === undefined || path === undefined) return 'made';
    const ofTable = all.filter((other) => other.domain === domain);
    const names = ['', ...ofTable.flatMap(namesOf)].map(quoteLiteral);
    const orphans = `import_reports WHERE domain = ${quoteLiteral(domain)} AND source NOT IN (${names.join()})
      AND (file = ${quoteLiteral(path)} OR starts_with(file, ${quoteLiteral(folderOf(source))}))`;
    if (!(await sql.hasRows(orphans))) return 'made';
    const isOfOrphan = `${quoteIdentifier(IMPORT_ID_COLUMN)} IN (SELECT id FROM ${orphans})`;
    return (await hasUndecided(sql, source, isOfOrphan)) ? 'partly' : 'made';
  }

  /**
   * Puts the source's basis in force, for the people of its imports up to `lastImport`. The caller has
   * read every source of consents since that import. Throws StoreError and JournalError.
   */
  async cover(source: Source, all: readonly Source[], lastImport: bigint, now: number): Promise<void> {
    const store = this.#store;
    const time = BigInt(now);
    await store.write('import consents', async (sql) => {
      for (const origin of this.#origins(source, all))
        await addPeople(sql, keyOf(origin), newcomersSql(origin, lastImport), time);
    });
    const ready = basesOf(source, all, this.#known);
    await this.#state((basis) => (ready.some((one) => isSameUse(one, basis)) ? time : null));
  }

  /** Counts the source's people whom its basis misses: for an objection to another usage, or for records without a basis. */
  async missedBy(sql: Sql, source: Source, all: readonly Source[]): Promise<Record<'objectors' | 'uncovered', number>> {
    const people = coveredSql(originsOf(source, all, this.#known).map(keyOf));
    const objectors = await countObjectors(sql, people, source.grant!);
    return { objectors, uncovered: await countUncovered(sql, people, source.grant!) };
  }
}
