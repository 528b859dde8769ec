/**
 * The semantic catalogues known to this Vault (rules S6, C5): the one in the genesis and later ones
 * that the masters certified. A task is checked against the catalogue under which it was admitted.
 * A catalogue that does not match its digest is ignored, whoever sent it.
 */
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import type { Genesis } from '@scs/protocol/governance';
import { decodeRecord } from '@scs/protocol/log';
import type { MastersPort } from '@scs/proto';
import { CodedError } from '@scs/runtime';
import { refusal } from '../refusal.ts';

/** Governance seldom changes the catalogue, so all versions seen since startup fit in memory. */
const MAX_CATALOGUES = 1_000;
const READ_OPTIONS = { timeoutMs: 8_000 } as const;

/** The versions in force, as the masters show them. */
export interface Vote {
  readonly semanticVersion: string;
  readonly policyVersion: number;
}
/** Returns undefined if the masters don't show that version. Throws MastersUnavailable. */
export type FetchCatalogue = (version: string) => Promise<Catalogue | undefined>;

/**
 * A table's definition says whose a row is, which field a column reads, and which files are
 * imported. So a Vault takes none on the masters' word (`permissions/accepted-terms.ts`).
 */
export interface AcceptedTables {
  readonly tables: string;
  readonly knowsTables: boolean;
  readonly isSettled: boolean;
  follow(vote: Vote, fetch: FetchCatalogue): Promise<void>;
}

export const NOT_ACCEPTED = refusal(
  'CatalogueNotAccepted',
  `the group's tables are not those that this Vault's owner has accepted: the owner reads and accepts the change with "kubectl symphony vault accept"`,
);

export class CatalogueError extends CodedError<'CatalogueInvalid'> {}

export class Catalogues {
  readonly #known = new Map<string, Catalogue>();
  readonly #masters: Pick<MastersPort, 'getLeaf'>;
  readonly #onLearnt: (catalogue: Catalogue, isInForce: boolean) => Promise<void>;
  readonly #terms: AcceptedTables | undefined;
  /** The versions that were accepted since the start. A task that was admitted under one keeps it. */
  readonly #served = new Set<string>();
  /** A waiting version is compared each minute, and fetched once. */
  #lastFetched: { readonly version: string; readonly catalogue: Catalogue } | undefined;
  /** The group's version, as the masters last showed it. */
  #voted: string | undefined;
  /** The version that the store was last told to use: the accepted one, or else the voted one. */
  #inForce: string | undefined;

  /**
   * `onLearnt` lets the store add the new catalogue's columns (`VaultStore.learn`). Without `terms`,
   * any version applies.
   */
  constructor(
    genesis: Genesis,
    masters: Pick<MastersPort, 'getLeaf'>,
    onLearnt: (catalogue: Catalogue, isInForce: boolean) => Promise<void>,
    terms?: AcceptedTables,
  ) {
    this.#terms = terms;
    this.#masters = masters;
    this.#onLearnt = onLearnt;
    this.#known.set(semanticVersion(genesis.catalogue), genesis.catalogue);
  }

  /**
   * Returns a known catalogue. The accepted version takes the place of any other. So a task runs if
   * its plan is the same under both, and a vote on another table stops nothing.
   */
  of(version: string): Catalogue | undefined {
    return this.#known.get(this.#served.has(version) ? version : (this.#accepted ?? version));
  }

  get #accepted(): string | undefined {
    return this.#terms?.tables;
  }

  /** The voted version, if the owner has accepted another. */
  get waiting(): string | undefined {
    return this.#terms?.knowsTables && this.#accepted !== this.#voted ? this.#voted : undefined;
  }

  /**
   * Fetches the waiting version for the owner to read, without adopting it. Throws like `learn`.
   */
  async waitingCatalogue(): Promise<Catalogue | undefined> {
    // Silent masters must not look as if no change waited.
    await this.#learnVote();
    await this.#adopt();
    const { waiting } = this;
    if (waiting === undefined) return undefined;
    const catalogue = await this.#fetch(waiting);
    if (catalogue) return catalogue;
    throw new CatalogueError('CatalogueInvalid', 'the masters do not show the tables that they say are in force');
  }

  async #fetch(version: string): Promise<Catalogue | undefined> {
    if (this.#known.has(version)) return this.#known.get(version);
    if (this.#lastFetched?.version === version) return this.#lastFetched.catalogue;
    const leaf = await this.#masters.getLeaf(`catalogue/${version}`, READ_OPTIONS);
    const catalogue = leaf && decodeRecord('catalogue', leaf.value);
    if (!catalogue || semanticVersion(catalogue) !== version) return undefined;
    this.#lastFetched = { version, catalogue };
    return catalogue;
  }

  /** Says that the owner must accept a vote before the Vault can serve these tables. */
  problemWith(tables: readonly string[]): { readonly reason: string; readonly message: string } | undefined {
    if (!this.#accepted || !this.waiting) return undefined;
    const known = this.of(this.#accepted)?.domains.map(({ name }) => name) ?? [];
    const { code: reason, message } = NOT_ACCEPTED;
    return tables.every((table) => known.includes(table)) ? undefined : { reason, message };
  }

  /**
   * Returns how many Vaults may hold one person (B1). A bound never decreases, so this is the
   * maximum over all known versions.
   */
  overlapBoundOf(domain: string): number | undefined {
    const allDomains = [...this.#known.values()].flatMap(({ domains }) => domains);
    const bounds = allDomains.filter(({ name }) => name === domain).map(({ overlapBound }) => overlapBound);
    return bounds.length === 0 ? undefined : Math.max(...bounds);
  }

  /** Returns the attributes of all known versions. */
  attributes(): Catalogue['canonicalAttributes'] {
    const all = [...this.#known.values()].flatMap(({ canonicalAttributes }) => canonicalAttributes);
    return [...new Map(all.map((attribute) => [attribute.name, attribute])).values()];
  }

  /**
   * Fetches the version in force, so that new columns exist before an import or task needs them.
   * Throws like `learn`.
   */
  async learnInForce(): Promise<void> {
    await this.#hearVote();
    await this.#adopt();
  }

  /** Tells the store which version to use. */
  async #adopt(): Promise<void> {
    const version = this.#accepted ?? this.#voted;
    // The store may have later tables than the genesis, which must not replace them.
    if (version === undefined || this.#terms?.knowsTables === false) return;
    await this.#learnVersion(version);
    const catalogue = this.of(version);
    if (!catalogue || version === this.#inForce) return;
    await this.#onLearnt(catalogue, true);
    this.#inForce = version;
    this.#served.add(version);
  }

  /** Accepted terms hold whatever the vote is, so the masters can't hold up an import. */
  async #hearVote(): Promise<void> {
    await this.#learnVote().catch((error: unknown) => {
      if (!this.#terms?.knowsTables) throw error;
    });
  }

  async #learnVote(): Promise<void> {
    const leaf = await this.#masters.getLeaf('meta/', READ_OPTIONS);
    if (!leaf) return;
    const vote = decodeRecord('meta', leaf.value);
    try {
      await this.#terms?.follow(vote, (version) => this.#fetch(version));
    } finally {
      // A vote that needs no acceptance must not show as waiting meanwhile.
      this.#voted = vote.semanticVersion;
    }
  }

  /**
   * Learns the version by which a task of version `asked` is checked. Throws MastersUnavailable,
   * CatalogueError and StoreError.
   */
  async learn(asked: string): Promise<void> {
    const isNews = asked !== this.#voted && !this.#served.has(asked);
    if (this.#terms && (isNews || !this.#terms.isSettled)) await this.learnInForce();
    await this.#learnVersion(this.#accepted ?? asked);
  }

  async #learnVersion(version: string): Promise<void> {
    if (this.#known.has(version) || this.#known.size >= MAX_CATALOGUES) return;
    const catalogue = await this.#fetch(version);
    if (!catalogue) return;
    await this.#onLearnt(catalogue, false);
    this.#known.set(version, catalogue);
  }
}
