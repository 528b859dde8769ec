/**
 * Stores the Merkle trees of a Vault's dividends (rule K6), and reads proofs from them. A tree has
 * 2^`bits` leaves. It is blind: a secret scatters the real leaves, so that a proof reveals nothing
 * about other people. It is stored in small pages, of which a proof needs only a few.
 *
 * A tree follows from its leaves, so it is not in the journal. A missing tree, as after a restore
 * or an upgrade, is built again.
 */
import { setImmediate } from 'node:timers/promises';
import {
  blindPath,
  buildBlindTree,
  pathPages,
  placeIn,
  placePage,
  type BlindTree,
  type DividendClaim,
  type Transfer,
} from '@scs/protocol/economy';
import type { VaultStore } from '../store/vault-store.ts';
import { leavesOf, type PromisedLeaf } from '../store/dividends/leaves.ts';
import { dividendRootFor, type PromisedRoot } from '../store/dividends/tables.ts';

const PAGES_PER_WRITE = 512;

export class DividendTrees {
  readonly #store: VaultStore;
  readonly #secretOf: (epoch: number) => Uint8Array;
  /** The trees that are being stored, by epoch. */
  readonly #storing = new Map<number, Promise<void>>();
  constructor(store: VaultStore, secretOf: (epoch: number) => Uint8Array) {
    this.#store = store;
    this.#secretOf = secretOf;
  }

  /** Builds a tree in memory, and lets other work run in between. */
  async build(epoch: number, bits: number, leaves: readonly Transfer[]): Promise<BlindTree> {
    const growing = buildBlindTree(this.#secretOf(epoch), bits, leaves);
    let step = growing.next();
    while (step.done !== true) {
      await setImmediate();
      step = growing.next();
    }
    return step.value;
  }

  /** Stores the tree of a root that is in the database. Without `built`, it builds that first. */
  save(promised: PromisedRoot, built?: BlindTree): Promise<void> {
    const { epoch } = promised;
    const storing = this.#storing.get(epoch) ?? this.#save(promised, built).finally(() => this.#storing.delete(epoch));
    this.#storing.set(epoch, storing);
    return storing;
  }

  async #save({ epoch, bits, root }: PromisedRoot, built?: BlindTree): Promise<void> {
    const { database } = this.#store;
    if ((await database.readOne((sql) => dividendRootFor(sql, epoch)))?.hasTree) return;
    const tree = built ?? (await this.build(epoch, bits, await leavesOf(database, epoch)));
    if (tree.root !== root) throw new RangeError(`the stored dividends of epoch ${epoch} do not give their root`);
    const rows = [...tree.pages].map(([page, content]) => [BigInt(epoch), BigInt(page), content]);
    await database.write((sql) => sql.run('DELETE FROM dividend_pages WHERE epoch = $epoch::BIGINT', { epoch }));
    for (let from = 0; from < rows.length; from += PAGES_PER_WRITE)
      await database.write((sql) => sql.append('dividend_pages', rows.slice(from, from + PAGES_PER_WRITE)));
    await database.write((sql) =>
      sql.run('UPDATE dividend_roots SET has_tree = true WHERE epoch = $epoch::BIGINT', { epoch }),
    );
  }

  /** Reads a leaf's proof. If its tree is not stored yet, this waits for it. */
  async claimOf(leaf: PromisedLeaf): Promise<DividendClaim> {
    const { epoch, bits, number, index, amount } = leaf;
    if (!leaf.hasTree) await this.save(leaf);
    // `index` counts in the list of dividends. Look up `place`, the leaf's position in the tree.
    const [places] = await this.#read(epoch, [placePage(index)]);
    const place = placeIn(places!, index);
    const pages = await this.#read(epoch, pathPages(bits, place));
    return { number, index: place, amount, path: blindPath(this.#secretOf(epoch), bits, place, pages) };
  }

  /** Returns the pages in ascending order. With IN, DuckDB would read all pages between them. */
  async #read(epoch: number, pages: readonly number[]): Promise<Uint8Array[]> {
    const each = pages.map(
      (page) => `SELECT page, content FROM dividend_pages WHERE epoch = ${epoch} AND page = ${page}`,
    );
    const rows = await this.#store.database.readOne((sql) => sql.rows(`${each.join(' UNION ALL ')} ORDER BY page`));
    if (rows.length !== pages.length) throw new RangeError(`the stored tree of epoch ${epoch} lacks pages`);
    return rows.map((row) => Uint8Array.from(row['content'] as Uint8Array));
  }
}
