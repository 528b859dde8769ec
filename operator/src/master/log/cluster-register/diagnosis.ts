/**
 * Tells an operator why a master in a group without a chain cannot use its register, the ConfigMap
 * that orders the log (rule N7). `head` is the register's latest block, and `tip` is the log's.
 */
import type { Committee } from '@scs/protocol/core';
import { errorFields, monotonic, type Clock } from '@scs/runtime';
import { conditionOf, type MasterCondition } from '../condition.ts';
import type { AnchoredBlock } from '../register.ts';
import type { LogTip } from '../sync/sync-state.ts';

/** The API server would let one master overwrite another's slot, and so fork the log. */
export class RegisterUnguarded extends Error {}
/** A policy or webhook of the cluster denies a master's legal write. */
export class RegisterRefused extends Error {}

const AWAY_MS = 10_000;
/** Log and register differ for a moment at every block. A difference counts if it stays so long. */
const STANDSTILL_MS = 20_000;

export class RegisterDiagnosis {
  readonly #committee: Committee;
  readonly #clock: Clock;
  #head: AnchoredBlock | undefined;
  #failure: unknown;
  #readAt: number;
  /** The blocks at which log and register stand, and since when. */
  #standing = { blocks: '', since: 0 };

  constructor(committee: Committee, clock: Clock) {
    this.#committee = committee;
    this.#clock = clock;
    this.#readAt = monotonic(clock);
  }

  noteHead(head: AnchoredBlock | undefined): void {
    this.#head = head;
    this.#failure = undefined;
    this.#readAt = monotonic(this.#clock);
  }
  noteFailure(thrown: unknown): void {
    this.#failure = thrown;
  }

  /** The log calls this at every step, with its last decided block. */
  condition(tip: LogTip): MasterCondition | undefined {
    const now = monotonic(this.#clock);
    const blocks = `${tip.block}/${this.#head?.block}`;
    if (blocks !== this.#standing.blocks) this.#standing = { blocks, since: now };
    if (this.#failure instanceof RegisterUnguarded) return conditionOf('RegisterUnguarded', this.#failure.message);
    if (this.#failure instanceof RegisterRefused) return conditionOf('RegisterRefused', this.#failure.message);
    if (now - this.#readAt >= AWAY_MS) {
      const cause = this.#failure === undefined ? 'the API server does not answer' : errorFields(this.#failure).message;
      return conditionOf('RegisterAway', `This master can't use the register, so it signs nothing: ${cause}.`);
    }
    return this.#readAt - this.#standing.since >= STANDSTILL_MS ? this.#difference(tip) : undefined;
  }

  #difference(tip: LogTip): MasterCondition | undefined {
    const head = this.#head;
    const registerHeight = head?.height ?? this.#committee.base?.height ?? 0n;
    if (registerHeight > tip.height)
      return conditionOf(
        'LogBehind',
        `The register is at block ${registerHeight}. This master's log ends at ${tip.height}, and no other master gives it the rest.`,
      );
    if (registerHeight === tip.height && (!head || head.block === tip.block)) return undefined;
    return conditionOf('RegisterBehind', `The register has lost block ${tip.height}, which is decided.`);
  }
}
