/** Hosts a walk's store in this process, or in a child that is killed during calls. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { VaultStore } from '../store/vault-store.ts';
import { copiedIn, openStore } from './a-store.ts';
import { carryOut, type Asked, type Call, type Given, type Got } from './store-calls.ts';
import type { Answer, Message } from './children/store-child.ts';

export interface StoreHost {
  /** Opens what is in the folder; its journal's copy is in the other one. */
  start(folder: string, copied: string): Promise<void>;
  call<C extends Call>(what: C, ...given: Given<C>): Promise<Got<C>>;
  stop(): Promise<void>;
}

export class HereHost implements StoreHost {
  #store: VaultStore | undefined;
  async start(folder: string, copied: string): Promise<void> {
    this.#store = await openStore(folder, copiedIn(copied));
  }
  call<C extends Call>(what: C, ...given: Given<C>): Promise<Got<C>> {
    return carryOut(this.#store!, { what, given });
  }
  async stop(): Promise<void> {
    await this.#store?.close();
    this.#store = undefined;
  }
}

const READING: ReadonlySet<Call> = new Set<Call>(['accounts', 'journalLength']);

/** Dies at random steps of a call or of startup, and retries the call in a new process. */
export class DyingHost implements StoreHost {
  deaths = 0;
  readonly #roll: (below: number) => number;
  #child: ChildProcess | undefined;
  #places: readonly [folder: string, copied: string] = ['', ''];
  constructor(roll: (below: number) => number) {
    this.#roll = roll;
  }
  /** Picks the step to die at, or 0 half of the time. A call has two to four steps. */
  #fate(): number {
    return this.#roll(2) === 0 ? 1 + this.#roll(3) : 0;
  }

  async start(folder: string, copied: string): Promise<void> {
    this.#places = [folder, copied];
    if (!(await this.#fork(this.#fate()))) await this.#fork(0);
  }
  /** False when it died before it was open. */
  async #fork(dieAt: number): Promise<boolean> {
    this.#child = fork(new URL('./children/store-child.ts', import.meta.url), [...this.#places, String(dieAt)], {
      serialization: 'advanced',
    });
    return (await this.#answer()) !== undefined;
  }
  /** Returns undefined if the process died, and rethrows its errors. */
  async #answer(): Promise<{ readonly value: unknown } | undefined> {
    const child = this.#child!;
    const answer = await new Promise<Answer | undefined>((resolve) => {
      const died = (): void => resolve(undefined);
      child.once('exit', died);
      child.once('message', (told: Answer) => {
        child.off('exit', died);
        resolve(told);
      });
    });
    if (answer === undefined) {
      if (child.signalCode !== 'SIGKILL') throw new Error(`the store's process ended with ${child.exitCode}`);
      this.deaths++;
      return undefined;
    }
    if (!answer.ok) throw new Error(answer.message);
    return answer;
  }
  async #ask(asked: Asked | 'close', dieAt: number): Promise<{ readonly value: unknown } | undefined> {
    const message: Message = { asked, dieAt };
    this.#child!.send(message);
    return this.#answer();
  }

  async call<C extends Call>(what: C, ...given: Given<C>): Promise<Got<C>> {
    const asked = { what, given } as Asked;
    let done = await this.#ask(asked, READING.has(what) ? 0 : this.#fate());
    if (!done) {
      await this.#fork(0);
      done = await this.#ask(asked, 0);
    }
    return done!.value as Got<C>;
  }
  async stop(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const gone = once(child, 'exit');
    child.send({ asked: 'close', dieAt: 0 } satisfies Message);
    child.once('message', () => child.kill('SIGTERM'));
    await gone;
  }
}
