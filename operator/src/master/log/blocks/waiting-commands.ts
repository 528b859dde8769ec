/**
 * The pool of commands that wait for a block, from local callers and from other masters. Each
 * master has its own limit, so that one cannot crowd out the others.
 *
 * A command is disputed if a master's check of a block did not confirm it, for example because that
 * master's witness (its own view of the cluster and the chain) disagrees.
 */
import { unlessMalformed } from '@scs/protocol/core';
import type { Block, Command } from '@scs/protocol/log';
import { commandId, commandOfBytes, bytesOfCommand, idOfBytes } from './command-bytes.ts';
import { evidenceFor } from '../evidence.ts';
import type { CommandOutcome } from '../log.ts';

export interface WaitingCommand {
  readonly id: string;
  readonly bytes: Uint8Array;
  readonly command: Command;
  /** The index of the master that supplied the command. */
  readonly from: number;
  /** The arrival time on the monotonic clock. */
  readonly since: number;
}
interface Entry extends WaitingCommand {
  readonly caller?: PromiseWithResolvers<CommandOutcome>;
  /** A disputed command is not proposed again before this time. */
  notBefore: number;
}

/** These limits apply to each supplying master. */
const MAX_COMMANDS = 5_000;
const MAX_BYTES = 32 * 1024 * 1024;
/** A command that is not decided by then is answered with `TimedOut`. */
const TIMEOUT_MS = 9_000;
/** A command that a witness did not confirm is proposed again after this long. */
const DISPUTED_BACKOFF_MS = 1_000;

export class WaitingCommands {
  /** This master's index. */
  readonly #own: number;
  readonly #now: () => number;
  /** In the order of arrival. */
  readonly #entries = new Map<string, Entry>();
  /** The number and size of the waiting commands, by the master that supplied them. */
  readonly #held = new Map<number, { commands: number; bytes: number }>();
  /** The masters that supplied an unconfirmed command, and until when their commands are held. */
  readonly #suspectedUntil = new Map<number, number>();

  constructor(own: number, now: () => number) {
    this.#own = own;
    this.#now = now;
  }

  /**
   * Adds a local command. `decision` resolves when it is decided, refused or timed out. `fresh` is
   * true if it was not waiting yet. Throws RangeError if it has no canonical form.
   */
  addLocal(command: Command): { readonly decision: Promise<CommandOutcome>; readonly fresh: boolean } {
    const bytes = bytesOfCommand(command);
    const known = this.#entries.get(idOfBytes(bytes));
    if (known?.caller) return { decision: known.caller.promise, fresh: false };
    if (this.#isFull(this.#own, bytes))
      return {
        decision: Promise.resolve({ ok: false, code: 'Busy', message: 'too many commands wait; try again' }),
        fresh: false,
      };
    if (known) this.#remove(known); // Take over a peer's copy, so that the caller gets the full timeout and the local quota.
    const caller = Promise.withResolvers<CommandOutcome>();
    this.#add(command, bytes, this.#own, caller);
    return { decision: caller.promise, fresh: known === undefined };
  }
  /**
   * Adds a peer's command and returns true if it is new. Malformed commands and those over the
   * limit are dropped. The peer forwards a command again while its caller waits.
   */
  addFromPeer(bytes: Uint8Array, from: number): boolean {
    if (this.#entries.has(idOfBytes(bytes)) || this.#isFull(from, bytes)) return false;
    const command = unlessMalformed(() => commandOfBytes(bytes)); // A faulty peer may send any bytes.
    if (command) this.#add(command, bytes, from);
    return command !== undefined;
  }
  #isFull(from: number, bytes: Uint8Array): boolean {
    const held = this.#held.get(from);
    return held !== undefined && (held.commands >= MAX_COMMANDS || held.bytes + bytes.length > MAX_BYTES);
  }
  #add(command: Command, bytes: Uint8Array, from: number, caller?: PromiseWithResolvers<CommandOutcome>): void {
    const now = this.#now();
    const id = idOfBytes(bytes);
    this.#entries.set(id, { id, bytes, command, from, since: now, notBefore: now, ...(caller && { caller }) });
    const held = this.#held.get(from) ?? { commands: 0, bytes: 0 };
    this.#held.set(from, { commands: held.commands + 1, bytes: held.bytes + bytes.length });
  }
  #remove({ id, from, bytes }: Entry): void {
    this.#entries.delete(id);
    const held = this.#held.get(from)!;
    this.#held.set(from, { commands: held.commands - 1, bytes: held.bytes - bytes.length });
  }

  /**
   * Returns the commands that may go into the next block. A peer that supplied a disputed command
   * is held back for a while. It then gets one command per block until a command of its own is
   * decided. A faulty peer thus cannot spoil every block, and an honest peer is not excluded
   * forever. Evidence for a task is exempt, because the task's deadline waits for it (T5).
   */
  ready(): readonly WaitingCommand[] {
    const now = this.#now();
    const tried = new Set<number>();
    return [...this.#entries.values()].filter(({ notBefore, from, command }) => {
      if (notBefore > now) return false;
      const until = this.#suspectedUntil.get(from);
      if (until === undefined || evidenceFor(command)) return true;
      if (until > now || tried.has(from)) return false;
      tried.add(from);
      return true;
    });
  }
  /** Returns the commands that have a local caller. */
  withCallers(): readonly WaitingCommand[] {
    return [...this.#entries.values()].filter(({ caller }) => caller !== undefined);
  }
  all(): readonly Command[] {
    return [...this.#entries.values()].map(({ command }) => command);
  }
  has(command: Command): boolean {
    return this.#entries.has(commandId(command));
  }
  size(): number {
    return this.#entries.size;
  }

  decided({ commands, height }: Block): void {
    for (const command of commands) {
      const id = commandId(command);
      this.#suspectedUntil.delete(this.#entries.get(id)?.from ?? -1);
      this.#settle(id, { ok: true, height });
    }
  }
  /** Fails a command that the rules reject. */
  refused(command: Command, code: string, message: string): void {
    this.#settle(commandId(command), { ok: false, code, message });
  }
  /** Holds back a command that the witnesses cannot confirm yet. It may succeed later. */
  markDisputed(command: Command): void {
    const entry = this.#entries.get(commandId(command));
    if (!entry) return;
    entry.notBefore = this.#now() + DISPUTED_BACKOFF_MS;
    if (entry.from !== this.#own) this.#suspectedUntil.set(entry.from, entry.notBefore);
  }
  /** Times out the commands that have waited too long. */
  expire(): void {
    const late: CommandOutcome = {
      ok: false,
      code: 'TimedOut',
      message: `not decided within ${TIMEOUT_MS} ms; it may still be`,
    };
    for (const { id, since } of this.#entries.values()) {
      if (this.#now() - since < TIMEOUT_MS) return;
      this.#settle(id, late);
    }
  }
  close(): void {
    for (const id of this.#entries.keys())
      this.#settle(id, { ok: false, code: 'TimedOut', message: 'this master is stopping' });
  }

  #settle(id: string, decision: CommandOutcome): void {
    const entry = this.#entries.get(id);
    if (!entry) return;
    this.#remove(entry);
    entry.caller?.resolve(decision);
  }
}
