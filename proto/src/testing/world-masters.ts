/**
 * Fake masters: one `World` applies the real rules, and each command that is decided is a block.
 * A test calls them directly as a `MastersPort`, or through the real client in a `WorldGroup`.
 */
import { hex, type CertifiedLeaf } from '@scs/protocol/core';
import { decodeCommand, encodeCommand, piecesToSend, type Command, type TaskReading } from '@scs/protocol/log';
import { blobDigest } from '@scs/protocol/task';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import type { MastersPort, SubmitResult } from '../index.ts';

export class WorldMasters implements MastersPort {
  readonly world: World;
  /** Every command that arrived, and those of them that the rules accepted. */
  readonly submitted: Command[] = [];
  readonly decided: Command[] = [];
  readonly blobs = new Map<string, Uint8Array>();
  /** The names of all blobs, in order of arrival. */
  readonly put: string[] = [];
  /** Called before each call; throw to be unreachable. */
  before: (call: string) => void = () => undefined;
  /** Called after a command was decided, before its reply; throw to lose the reply. */
  after: (command: Command) => void = () => undefined;
  /** Makes a lying master report a command as decided, and drop it. */
  swallows: (command: Command) => boolean = () => false;
  /** Lets a lying master replace the blob that it hands out. */
  tamper: (name: string, blob: Uint8Array) => Promise<Uint8Array> = (_name, blob) => Promise.resolve(blob);
  tamperPieces: (pieces: Pieces) => Pieces = (pieces) => pieces;
  readonly #reading: TaskReading;
  #change = Promise.withResolvers<void>();

  /** `reading` chooses the parts of a wide task for callers that choose none. */
  constructor(world: World, reading: TaskReading = {}) {
    this.world = world;
    this.#reading = reading;
  }

  leaf(key: string, reading = this.#reading, known?: Parameters<typeof piecesToSend>[3]): CertifiedLeaf | undefined {
    if (!this.world.state.map.has(key)) return undefined;
    const pieces = this.tamperPieces(piecesToSend(this.world.state, key.replace('task/', ''), reading, known));
    return { ...certifiedLeaf(this.world, key), ...(pieces.length > 0 && { pieces }) };
  }

  /** Decides a command if the rules accept it, and returns its fault otherwise. */
  decide(command: Command): { readonly code: string; readonly message: string } | undefined {
    const applied = this.world.try(command);
    if (!applied.ok) return applied.fault;
    this.world.block(command);
    this.world.followUp();
    this.decided.push(command);
    this.changed();
    return undefined;
  }

  /** Wakes all who wait. Call it after changing the world directly. */
  changed(): void {
    this.#change.resolve();
    this.#change = Promise.withResolvers();
  }

  /** Resolves once `holds` is true. It is checked on every change. */
  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await this.#change.promise;
  }

  async submit(sent: Command): Promise<SubmitResult> {
    this.before(`submit ${sent.type}`);
    const command = decodeCommand(encodeCommand(sent));
    this.submitted.push(command);
    const fault = this.swallows(command) ? undefined : this.decide(command);
    if (fault) return { ok: false, code: fault.code, message: fault.message };
    this.after(command);
    return { ok: true, height: this.world.height };
  }

  async getLeaf(key: string, options?: Parameters<MastersPort['getLeaf']>[1]): Promise<CertifiedLeaf | undefined> {
    this.before(`leaf ${key.split('/')[0]!}`);
    return this.leaf(key, options?.reading);
  }

  async *watchTasks({
    uid,
    reading,
    signal,
  }: Parameters<MastersPort['watchTasks']>[0]): AsyncGenerator<CertifiedLeaf, void> {
    const seen = new Map<string, string>();
    signal.addEventListener('abort', () => this.changed(), { once: true });
    while (!signal.aborted) {
      const change = this.#change.promise;
      const keys = uid ? [`task/${uid}`] : Array.from(this.world.state.map.entries(), ([key]) => key);
      for (const key of keys.filter((one) => one.startsWith('task/'))) {
        const value = this.world.state.map.get(key);
        if (!value || seen.get(key) === hex(value)) continue;
        seen.set(key, hex(value));
        yield this.leaf(key, reading)!;
      }
      await change;
    }
  }

  async putBlob(_task: string, name: string, blob: Uint8Array): Promise<string> {
    this.blobs.set(name, Uint8Array.from(blob));
    this.put.push(name);
    this.changed();
    return blobDigest(blob);
  }

  async getBlob(_task: string, name: string): Promise<Uint8Array | undefined> {
    const blob = this.blobs.get(name);
    return blob && this.tamper(name, blob);
  }

  close(): void {}
}

type Pieces = NonNullable<CertifiedLeaf['pieces']>;
