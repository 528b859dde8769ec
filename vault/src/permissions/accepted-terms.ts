/**
 * The tables, privacy limit and enclave images that the Vault's owner has accepted (rule C5;
 * docs/design/governance.md, "What an owner accepts"). No vote widens them. They come from:
 *
 * 1. the genesis in a pilot, and elsewhere the terms in force at the Vault's first start;
 * 2. `spec.semanticVersion` and `spec.acceptedPolicy`, whenever the owner changes those;
 * 3. the release that the owner has installed, for its enclave image;
 * 4. votes on tables that take nothing from this Vault.
 */
import { isDeepStrictEqual } from 'node:util';
import { onlyTightens, semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import { decodeCanonical, encodeCanonical, fromHex, hex } from '@scs/protocol/core';
import { isPilot, looserEnclaves, looserLimits, Policy, type Genesis } from '@scs/protocol/governance';
import type { VaultSpec } from '@scs/protocol/resources';
import { policyPin } from '@scs/protocol/rules';
import type { PolicyCache } from '@scs/proto';
import { CatalogueError, type FetchCatalogue, type Vote } from '../masters/catalogues.ts';
import { cachedRollbackRefusal, type RollbackCheckContext } from '../masters/rollback-check.ts';
import { Mutex } from '../store/database/mutex.ts';
import { loadTerms, type SavedTerms } from '../store/saved-terms.ts';

export interface TermsContext extends RollbackCheckContext {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly manifest: VaultSpec;
  readonly policies: PolicyCache;
  /** The installed release's host data on hardware, and its measurement in simulation. */
  readonly installedImage?: string | undefined;
}

/** A voted policy that allows more than the accepted one. */
export interface WaitingPolicy {
  /** The value of `spec.acceptedPolicy` that accepts it. */
  readonly pin: string;
  readonly changes: readonly string[];
}

const HOST_DATA_DIGITS = 64;
const encoded = (policy: Policy): string => hex(encodeCanonical(policy));

export class AcceptedTerms {
  readonly #context: TermsContext;
  readonly #following = new Mutex();
  #saved: SavedTerms;
  #policy: Policy;
  #isSettled: boolean;
  #votedPolicy: Policy | undefined;

  private constructor(context: TermsContext, saved: SavedTerms | undefined) {
    const { genesis, genesisDigest: group } = context;
    this.#context = context;
    this.#isSettled = saved !== undefined || isPilot(genesis);
    this.#policy = saved ? Policy.parse(decodeCanonical(fromHex(saved.policy))) : genesis.policy;
    this.#saved = saved ?? {
      group,
      tables: semanticVersion(genesis.catalogue),
      policy: encoded(genesis.policy),
      images: [],
    };
  }

  /** Throws StoreError. */
  static async open(context: TermsContext): Promise<AcceptedTerms> {
    const saved = await context.store.database.read(loadTerms);
    return new AcceptedTerms(context, saved?.group === context.genesisDigest ? saved : undefined);
  }

  /** False until the Vault has first heard from the masters. The terms of the genesis apply meanwhile. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** Whether `tables` is final without the masters' word. */
  get knowsTables(): boolean {
    return this.#isSettled || this.#context.manifest.semanticVersion !== undefined;
  }

  /** The semantic version that the Vault serves. */
  get tables(): string {
    const named = this.#context.manifest.semanticVersion;
    return named === undefined || named === this.#saved.namedTables ? this.#saved.tables : named;
  }

  get policy(): Policy {
    return this.#policy;
  }

  /** The fewest Vaults that an offered table admits, which gives the largest share of a person's limit (B1). */
  get places(): number {
    const { catalogue, domains } = this.#context.store;
    const bounds = catalogue.domains.filter(({ name }) => domains.includes(name)).map((one) => one.overlapBound);
    return bounds.length > 0 ? Math.min(...bounds) : 1;
  }

  /** The accepted policy's enclaves, with the images that the owner has installed or listed. */
  get enclaves(): Policy['enclave'] {
    const { enclave } = this.#policy;
    const images = [...this.#withInstalled(this.#saved.images), ...this.#context.manifest.measurements];
    const hostData = [...(enclave.hostData ?? []), ...images.filter(({ length }) => length === HOST_DATA_DIGITS)];
    const needsHostData = enclave.hostData !== undefined || this.#context.genesis.enclave.kind === 'hardware';
    return {
      ...enclave,
      measurements: [...enclave.measurements, ...images.filter(({ length }) => length !== HOST_DATA_DIGITS)],
      ...(needsHostData && { hostData }),
    };
  }

  /** Whether the owner has said which measurement her cluster runs. On hardware, her nodes' Kata decides that. */
  get knowsOwnMeasurement(): boolean {
    const { installedImage, manifest } = this.#context;
    const isInstalled = installedImage !== undefined && installedImage.length !== HOST_DATA_DIGITS;
    return isInstalled || manifest.measurements.length > 0;
  }

  /** Also set while the masters don't show the policy that the manifest names. */
  get waitingPolicy(): WaitingPolicy | undefined {
    const voted = this.#votedPolicy;
    if (!voted) return undefined;
    const changes = [
      ...looserLimits(this.#policy, voted, this.places),
      ...looserEnclaves(this.enclaves, voted.enclave),
      ...(this.#unappliedPin ? ['is not the one in spec.acceptedPolicy, which the masters do not show'] : []),
    ];
    return changes.length > 0 ? { pin: policyPin(voted), changes } : undefined;
  }

  get #unappliedPin(): string | undefined {
    const named = this.#context.manifest.acceptedPolicy;
    return named === undefined || named === policyPin(this.#policy) ? undefined : named;
  }

  #withInstalled(images: readonly string[]): string[] {
    const { installedImage } = this.#context;
    return [...new Set([...images, ...(installedImage ? [installedImage] : [])])];
  }

  /**
   * Journals what the manifest newly accepts, and as much of the vote as needs no acceptance. Throws
   * MastersUnavailable, CatalogueError and StoreError.
   */
  follow(vote: Vote, fetch: FetchCatalogue): Promise<void> {
    return this.#following.run(async () => {
      const { genesis, manifest, store } = this.#context;
      const accepted = await fetch(this.tables);
      const tables = await this.#nextTables(vote.semanticVersion, accepted, fetch);
      // A pilot's policy can't loosen (A4), and its masters may show a malformed one.
      const policy = isPilot(genesis) ? genesis.policy : await this.#nextPolicy(vote.policyVersion, accepted);
      const isSamePolicy = encoded(policy) === this.#saved.policy;
      const next: SavedTerms = {
        group: this.#saved.group,
        tables,
        ...(manifest.semanticVersion !== undefined && { namedTables: manifest.semanticVersion }),
        policy: encoded(policy),
        images: isPilot(genesis) ? [] : this.#withInstalled(isSamePolicy ? this.#saved.images : []),
      };
      if (this.#isSettled && isDeepStrictEqual(next, this.#saved)) return;
      // An older copy of the volume must not add to its journal.
      if (await cachedRollbackRefusal(this.#context)) return;
      await store.saveTerms(next);
      this.#saved = next;
      this.#policy = policy;
      this.#isSettled = true;
    });
  }

  /** The tables of `accepted` in which the Vault may have records. */
  #heldTables({ domains }: Catalogue): string[] {
    const { store } = this.#context;
    return domains
      .map(({ name }) => name)
      .filter((name) => store.domains.includes(name) || store.storedColumns.has(name));
  }

  async #nextTables(version: string, accepted: Catalogue | undefined, fetch: FetchCatalogue): Promise<string> {
    const { genesis, manifest } = this.#context;
    if (version === this.tables || version === manifest.semanticVersion) return version;
    const voted = await fetch(version);
    if (!voted) throw new CatalogueError('CatalogueInvalid', 'the masters do not show the tables in force');
    if (!this.knowsTables) return version;
    if (!accepted) return this.tables;
    // A pilot's owner reads even a table that she has yet to offer (A4).
    const guarded = isPilot(genesis)
      ? [...accepted.domains, ...voted.domains].map(({ name }) => name)
      : this.#heldTables(accepted);
    return onlyTightens(accepted, voted, guarded) ? version : this.tables;
  }

  async #nextPolicy(version: number, accepted: Catalogue | undefined): Promise<Policy> {
    const { manifest, policies } = this.#context;
    await policies.learn(version);
    const voted = policies.of(version);
    this.#votedPolicy = voted;
    const pin = this.#unappliedPin;
    if (pin !== undefined) {
      await policies.learn(Number.parseInt(pin));
      const named = policies.of(Number.parseInt(pin));
      return named && policyPin(named) === pin ? named : this.#policy;
    }
    // A Vault that waits for its first table has no records, and starts with the policy of that day.
    const isNew = !this.#isSettled || (accepted !== undefined && this.#heldTables(accepted).length === 0);
    return isNew && voted && manifest.acceptedPolicy === undefined ? voted : this.#policy;
  }
}
