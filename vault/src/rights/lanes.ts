/**
 * The queues from the subject rights service to the store. Each runs one request at a time, leaving
 * the store's remaining capacity to tasks. Flooding one kind of queue does not block the others.
 */
import { operations, type Operation } from '../rights-api/operations.ts';
import { Mutex } from '../store/database/mutex.ts';

/** A visit takes about ten requests, so each queue has room for 32 visitors who come at once. */
const MAX_WAITING = 320;

export class Lanes {
  /** A stranger is a caller whose key has not been looked up yet. */
  readonly strangers = new Mutex(MAX_WAITING);
  readonly strangersWhoRevoke = new Mutex(MAX_WAITING);
  readonly #revoking = new Mutex(MAX_WAITING);
  readonly #erasing = new Mutex(MAX_WAITING);
  readonly #writing = new Mutex(MAX_WAITING);
  /** Reads take these queues in turn. */
  readonly #reading = [new Mutex(MAX_WAITING), new Mutex(MAX_WAITING)];
  #readCount = 0;

  /**
   * Chooses an operation's queue. Erasures and other writes wait for an import, and must hold up no
   * revocation or read.
   */
  choose(operation: Operation): Mutex {
    if (operation === operations.erase) return this.#erasing;
    if (operation.revokes) return this.#revoking;
    if (operation.method !== 'GET') return this.#writing;
    const turn = this.#readCount % this.#reading.length;
    this.#readCount++;
    return this.#reading[turn]!;
  }
}
