/** A seeded network that delivers, loses, repeats and reorders calls. A lost call rejects. */
import type { Clock } from '@scs/runtime';
import type { Peer, PeerHandlers } from '../peers.ts';
import type { StoredBlock } from '../storage/disk.ts';
import { pick } from '@scs/runtime/testing/random.ts';

interface Message {
  readonly from: number;
  readonly to: number;
  readonly run: () => void;
  readonly lose: () => void;
}
/** A master's handlers, including its archive. */
export type SimulatedPeerHandlers = PeerHandlers & { history(from: bigint): Promise<readonly StoredBlock[]> };

export class SimulatedNetwork {
  readonly #answers = new Map<number, SimulatedPeerHandlers>();
  readonly #waiting: Message[] = [];
  readonly #cut = new Set<string>();
  readonly #blocked = new Set<string>();
  readonly #random: () => number;
  constructor(random: () => number) {
    this.#random = random;
  }

  attach(index: number, answers: SimulatedPeerHandlers): void {
    this.#answers.set(index, answers);
  }
  detach(index: number): void {
    this.#answers.delete(index);
  }
  cut(a: number, b: number): void {
    this.#cut.add(`${a}-${b}`).add(`${b}-${a}`);
  }
  /** Fails one master's calls to another, as a firewall does. Calls the other way get replies. */
  block(from: number, to: number): void {
    this.#blocked.add(`${from}-${to}`);
  }
  heal(): void {
    this.#cut.clear();
    this.#blocked.clear();
  }

  /** Delivers a random message, or loses it at `lossRate`. Returns false if none was waiting. */
  step(lossRate: number): boolean {
    const message = pick(this.#waiting, this.#random);
    if (!message) return false;
    this.#waiting.splice(this.#waiting.indexOf(message), 1);
    if (this.#random() < lossRate || this.#cut.has(`${message.from}-${message.to}`)) message.lose();
    else message.run();
    return true;
  }

  /**
   * `repeatRate` is the share of duplicated requests. `alive` says whether the caller still runs.
   */
  peer(from: number, to: number, repeatRate: number, alive: () => boolean): Peer {
    const call = <T>(work: (answers: SimulatedPeerHandlers) => T | Promise<T>): Promise<T> =>
      new Promise((resolve, reject) => {
        const fail = (): void => {
          if (alive()) reject(new Error('no answer'));
        };
        const lost = (): void => {
          if (alive()) this.#waiting.push({ from: to, to: from, run: fail, lose: fail });
        };
        const answer = (settle: () => void): void => {
          this.#waiting.push({ from: to, to: from, run: () => alive() && settle(), lose: fail });
        };
        const arrive = async (): Promise<void> => {
          const answers = this.#answers.get(to);
          if (!answers || this.#blocked.has(`${from}-${to}`)) return lost();
          try {
            const value = await work(answers);
            answer(() => resolve(value));
          } catch (thrown) {
            answer(() => reject(thrown instanceof Error ? thrown : new Error(String(thrown))));
          }
        };
        const request: Message = { from, to, run: () => void arrive(), lose: lost };
        if (!alive()) return;
        this.#waiting.push(request);
        if (this.#random() < repeatRate) this.#waiting.push({ ...request, lose: () => {} });
      });
    return {
      index: to,
      bring: (commands) => call((a) => a.bring(from, commands)),
      sign: (proposal) => call((a) => a.sign(from, proposal)),
      vote: (head, vote) => call((a) => a.vote(from, head, vote)),
      body: (block) => call((a) => a.body(block)),
      last: () => call((a) => a.last()),
      snapshot: () => call((a) => a.snapshot(from)),
      part: (height, prefix) => call((a) => a.part(from, height, prefix)),
      async *history(at) {
        yield* await call((a) => a.history(at));
      },
    };
  }
}

/** The timeout for a call to a silent machine. */
const SILENCE_MS = 5_000;
/** Wraps a peer so that calls time out while its machine is silent. */
export const orSilence = (peer: Peer, isSilent: () => boolean, clock: Clock): Peer => {
  const gone = async (): Promise<void> => {
    if (!isSilent()) return;
    await clock.sleep(SILENCE_MS);
    throw new Error('no answer in time');
  };
  return {
    index: peer.index,
    bring: (commands) => gone().then(() => peer.bring(commands)),
    sign: (proposal) => gone().then(() => peer.sign(proposal)),
    vote: (head, vote) => gone().then(() => peer.vote(head, vote)),
    body: (block) => gone().then(() => peer.body(block)),
    last: () => peer.last(),
    snapshot: () => gone().then(() => peer.snapshot()),
    part: (height, prefix) => gone().then(() => peer.part(height, prefix)),
    async *history(from, signal) {
      await gone();
      yield* peer.history(from, signal);
    },
  };
};
