/**
 * The semantic catalogues known to this Vault (rules S6, C5): the one in the genesis and later ones
 * that the masters certified. A task is checked against the catalogue under which it was admitted.
 * A catalogue that does not match its digest is ignored, whoever sent it.
 */
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import type { Genesis } from '@scs/protocol/governance';
import { decodeRecord } from '@scs/protocol/log';
import type { MastersPort } from '@scs/proto';

/** Governance seldom changes the catalogue, so all versions seen since startup fit in memory. */
const MAX_CATALOGUES = 1_000;
const READ_OPTIONS = { timeoutMs: 8_000 } as const;

export class Catalogues {
  readonly #known = new Map<string, Catalogue>();
  readonly #masters: Pick<MastersPort, 'getLeaf'>;
  readonly #onLearnt: (catalogue: Catalogue, isInForce: boolean) => Promise<void>;
  #inForce: string | undefined;

  /** `onLearnt` lets the store add the new catalogue's columns (`VaultStore.learn`). */
  constructor(
    genesis: Genesis,
    masters: Pick<MastersPort, 'getLeaf'>,
    onLearnt: (catalogue: Catalogue, isInForce: boolean) => Promise<void>,
  ) {
    this.#masters = masters;
    this.#onLearnt = onLearnt;
    this.#known.set(semanticVersion(genesis.catalogue), genesis.catalogue);
  }

  of(version: string): Catalogue | undefined {
    return this.#known.get(version);
  }

  /**
   * Returns how many Vaults may hold one person (B1). A bound never decreases, so this is the
   * maximum over all known versions.
   */
  overlapBoundOf(domain: string): number | undefined {
    const bounds = [...this.#known.values()].flatMap(({ domains }) =>
      domains.flatMap((d) => (d.name === domain ? [d.overlapBound] : [])),
    );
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
    const leaf = await this.#masters.getLeaf('meta/', READ_OPTIONS);
    if (!leaf) return;
    const { semanticVersion: version } = decodeRecord('meta', leaf.value);
    await this.learn(version);
    const catalogue = this.of(version);
    if (!catalogue || version === this.#inForce) return;
    await this.#onLearnt(catalogue, true);
    this.#inForce = version;
  }

  /**
   * Asks the masters for a version that is not known yet. Throws MastersUnavailable and StoreError.
   */
  async learn(version: string): Promise<void> {
    if (this.#known.has(version) || this.#known.size >= MAX_CATALOGUES) return;
    const leaf = await this.#masters.getLeaf(`catalogue/${version}`, READ_OPTIONS);
    if (!leaf) return;
    const catalogue = decodeRecord('catalogue', leaf.value);
    if (semanticVersion(catalogue) !== version) return;
    await this.#onLearnt(catalogue, false);
    this.#known.set(version, catalogue);
  }
}
