/**
 * An enterprise as the masters see it: its Vault, slices and aggregator answer over gRPC with real
 * signatures.
 */
import type { MastersPort } from '@scs/proto';
import { utf8 } from '@scs/protocol/core';
import { taskOfLeaf, type Command } from '@scs/protocol/log';
import { blobDigest, type TaskRecord } from '@scs/protocol/task';
import {
  anOffer,
  aggregateCommand,
  answerCommand,
  readyCommand,
  registerCommand,
  releaseCommand,
  sliceReadyCommand,
} from '@scs/protocol/testing/statements.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { until, type InProcessGroup } from './group.ts';

/** All share one counter, so that an enterprise that starts again is never behind its Vault's journal. */
let lastSequence = 0n;

export class FakeEnterprise {
  readonly #name: string;
  readonly #vault: string;
  readonly #group: InProcessGroup;
  readonly #masters: MastersPort;
  readonly #stopping = new AbortController();
  readonly #done = new Set<string>();
  #running: Promise<void> | undefined;
  /** Its slices release nothing before this has resolved. */
  held: Promise<void> = Promise.resolve();
  /** The codes of rejected commands. */
  readonly refusals: string[] = [];
  /** Steps that it does not take, to see what happens. */
  readonly #silent: ReadonlySet<Command['type']>;

  constructor(group: InProcessGroup, name: string, silent: readonly Command['type'][] = []) {
    this.#group = group;
    this.#name = name;
    this.#vault = `${name}/shoppers`;
    this.#masters = group.mastersFor(name);
    this.#silent = new Set(silent);
  }

  async register(): Promise<void> {
    const command = registerCommand(this.#group, anOffer(this.#vault));
    // Masters that have just started may not answer in time on a busy machine.
    const decided = await until('the masters answer', () => this.#masters.submit(command));
    if (!decided.ok && decided.code !== 'AlreadyDecided') throw new Error(`${decided.code}: ${decided.message}`);
  }
  follow(): void {
    this.#running = this.#follow();
  }
  async #follow(): Promise<void> {
    for await (const leaf of this.#masters.watchTasks({ signal: this.#stopping.signal })) {
      try {
        await this.#act(taskOfLeaf(leaf));
      } catch (error) {
        // For example, no master was reachable. The stream delivers the task again.
        this.refusals.push(String(error));
      }
    }
  }

  async #submit(key: string, command: Command): Promise<void> {
    if (this.#done.has(key) || this.#silent.has(command.type)) return;
    if (command.type === 'slice.release') await this.held;
    const decided = await this.#masters.submit(command);
    if (decided.ok || decided.code === 'AlreadyDecided') this.#done.add(key);
    else this.refusals.push(`${command.type} ${decided.code}`);
  }

  async #act(task: TaskRecord): Promise<void> {
    const part = task.parts.find((p) => p.vault === this.#vault);
    const { uid } = task;
    if (task.state === 'resolving' && part?.state === 'asked')
      await this.#submit(`answer ${uid}`, answerCommand(this.#group, task, this.#vault, ++lastSequence));
    if (task.state !== 'dispatched') return;
    if (part?.state === 'reserved')
      await this.#submit(`ready ${uid}`, sliceReadyCommand(this.#group, task, this.#vault));
    if (part?.state === 'ready')
      await this.#submit(`release ${uid}`, releaseCommand(this.#group, task, this.#vault, ++lastSequence));
    const { address } = actorKey(this.#name);
    if (task.aggregators?.[task.aggregator ?? 0] !== address || !task.survivors) return;
    if (!task.aggregatorEnclave)
      return this.#submit(`aggregator ${uid}`, readyCommand(this.#group, task, 'aggregator', address, this.#name));
    const sealed = utf8(`sealed result of ${uid}`);
    const command = aggregateCommand(this.#group, task, address, sealed);
    if (this.#done.has(`aggregate ${uid}`) || this.#silent.has(command.type)) return undefined;
    await this.#masters.putBlob(uid, `result/${blobDigest(sealed)}`, sealed);
    return this.#submit(`aggregate ${uid}`, command);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
    this.#masters.close();
  }
}
