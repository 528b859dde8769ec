/**
 * The register of a group without a chain (rule N2). The register fixes the order of the log's
 * blocks. Each master has a slot, which holds one signed block and which only that master can
 * write. The head is the highest block in any slot. Among blocks of equal height, the earliest
 * write wins.
 *
 * One master may be faulty (the liar), and withdraw a block by overwriting its own slot. A master
 * therefore reports a head only once its own slot or two other slots hold that block, and otherwise
 * copies the block into its own slot first. A rival block that the liar writes afterwards is a
 * later write, so it loses. docs/design/agreement.md has the argument.
 */
import { FIRST_GENERATION, QUORUM, type Committee } from '@scs/protocol/core';
import { BoundedMap, type Clock } from '@scs/runtime';
import type { AnchoredBlock, OrderRegister, RegisterReading } from '../register.ts';
import { RegisterDiagnosis } from './diagnosis.ts';
import { decodeSlot, encodeSlot, slotKey, withSlot, writersOf, type RegisterScope, type Slots } from './slots.ts';

export interface StoredSlots {
  readonly slots: Slots;
  /** Compares and swaps. Resolves with false if somebody has written since this reading. */
  replace(slots: Slots): Promise<boolean>;
}
/** The port to the object that holds one generation's slots. */
export interface SlotStore {
  read(): Promise<StoredSlots>;
}

export interface ClusterRegisterOptions {
  readonly store: SlotStore;
  /** The digest of the genesis, in hex. */
  readonly genesis: string;
  readonly committee: Committee;
  readonly index: number;
  readonly clock: Clock;
}

/** Each correct master writes once for a block, so a few attempts are enough. */
const MAX_ATTEMPTS = 8;
const KEPT_SLOTS = 16;
/**
 * The time that this register reports. The Kubernetes admission policy that guards the slots has no
 * clock, so the time stands still. No signature expires here, and masters keep each block that they
 * have signed until its height is decided.
 */
const SECONDS = 0n;

export class ClusterRegister implements OrderRegister {
  readonly address: string;
  readonly diagnosis: RegisterDiagnosis;
  readonly #options: ClusterRegisterOptions;
  readonly #scope: RegisterScope;
  /** The head of an empty register. A later generation has none until it has begun. */
  readonly #origin: AnchoredBlock | undefined;
  readonly #verified = new BoundedMap<string, AnchoredBlock>(KEPT_SLOTS);

  constructor(options: ClusterRegisterOptions) {
    const { genesis, committee, clock } = options;
    this.#options = options;
    this.address = `0x${genesis}`;
    this.diagnosis = new RegisterDiagnosis(committee, clock);
    this.#scope = { register: this.address, genesis, generation: committee.generation };
    const origin = { ...this.#scope, height: 0n, parent: '', block: genesis, expires: 0n, signatures: [] };
    this.#origin = committee.generation === FIRST_GENERATION ? origin : undefined;
  }

  async read(): Promise<RegisterReading> {
    try {
      const head = this.#headOf(await this.#write((slots) => this.#unsecuredHead(slots)));
      this.diagnosis.noteHead(head);
      return { ...(head && { head }), seconds: SECONDS };
    } catch (thrown) {
      this.diagnosis.noteFailure(thrown);
      throw thrown;
    }
  }

  async anchor(block: AnchoredBlock): Promise<void> {
    await this.#write((slots) => (this.#headOf(slots)?.block === block.parent ? block : undefined));
  }

  async begin(block: AnchoredBlock): Promise<void> {
    await this.#write((slots) => (this.#headOf(slots) ? undefined : block));
  }

  /** Puts the chosen block, if any, into this master's slot. Returns the slots after that. */
  async #write(choose: (slots: Slots) => AnchoredBlock | undefined): Promise<Slots> {
    const { store, index } = this.#options;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const stored = await store.read();
      const block = choose(stored.slots);
      if (!block) return stored.slots;
      const slots = withSlot(stored.slots, index, encodeSlot(block));
      const isWritten = await stored.replace(slots);
      if (isWritten) return slots;
    }
    throw new Error(`another master wrote the register first, ${MAX_ATTEMPTS} times in a row`);
  }

  #headOf(slots: Slots): AnchoredBlock | undefined {
    const blocks = writersOf(slots).flatMap((master) => this.#blockOf(slots, master) ?? []);
    return blocks.find((block) => blocks.every((other) => other.height <= block.height)) ?? this.#origin;
  }

  /** Returns the head if only one other master holds it, since that master may be the liar. */
  #unsecuredHead(slots: Slots): AnchoredBlock | undefined {
    const head = this.#headOf(slots);
    if (!head || head === this.#origin) return undefined;
    const holders = writersOf(slots).filter((master) => this.#blockOf(slots, master)?.block === head.block);
    return holders.includes(this.#options.index) || holders.length >= QUORUM ? undefined : head;
  }

  #blockOf(slots: Slots, master: number): AnchoredBlock | undefined {
    const text = slots[slotKey(master)] ?? '';
    const block = this.#verified.get(text) ?? decodeSlot(text, this.#scope, this.#options.committee.keys);
    if (block) this.#verified.set(text, block);
    return block;
  }
}
