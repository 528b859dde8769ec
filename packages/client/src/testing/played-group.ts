/**
 * A group of three sites behind a fake API server. It answers a study's Tasks with the recorded
 * results of the steps of the same names, sealed to whoever asks.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { generateSealKey, open, packSealed, seal, unpackSealed } from '@scs/proto';
import { decodeGenesis, encodeGenesis } from '@scs/protocol/governance';
import type { Task } from '@scs/protocol/resources';
import { blobDigest, envelopeAad } from '@scs/protocol/task';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { readSeed } from '../keys/key-folder.ts';
import type { TaskSelection } from '../kube/client.ts';
import type { PublicOdometer, PublishedSlot } from '../kube/objects.ts';
import { readSavedResult, type SavedResult } from '../result/saved-result.ts';
import type { Settings } from '../settings.ts';
import { StudyRecord } from '../study/answers.ts';
import { noteOn } from '../study/runs.ts';
import { notFound, testApiServer, type FakeApiResponse } from './api-server.ts';
import { selected } from './selectors.ts';
import { submitterFolder } from './settled-task.ts';

const recorded = (file: string): string => join(import.meta.dirname, '../../../../cli/src/testing/format-7', file);
const RECORD = StudyRecord.parse(JSON.parse(readFileSync(recorded('study/record.json'), 'utf8')).study);
const [HEAD = '', STEPS = ''] = readFileSync(recorded('study/study.yaml'), 'utf8').split(/(?<=^steps:\n)/m);

/** In the recorded file, flow takes 2 % of the budget, sites 3, crude 4 and the fit curves 5. */
export const studyOf = (...steps: readonly ('flow' | 'sites' | 'crude' | 'curves')[]): string =>
  HEAD + steps.map((step) => new RegExp(`^  ${step}: .*\n`, 'm').exec(STEPS)![0]).join('');

export const aSlot = (vault: string): PublishedSlot => ({
  vault,
  state: 'Serving',
  sizeBand: 1,
  classes: ['query', 'train'],
});

const results = new Map<string, SavedResult>();
const recordedResult = async (task: Task): Promise<SavedResult> => {
  const { step, site } = noteOn(task, RECORD.name)!;
  const name = RECORD.runs.find((run) => run.step === step && run.site === site)!.task;
  if (!results.has(name)) results.set(name, await readSavedResult(recorded(`study/tasks/${name}.json`)));
  return results.get(name)!;
};

const found = (objects: ReadonlyMap<string, object>, name: string): FakeApiResponse =>
  objects.has(name) ? { body: objects.get(name)! } : notFound('objects', name);

export class PlayedGroup {
  readonly folder = mkdtempSync(join(tmpdir(), 'scs-played-'));
  readonly keys = recorded('keys');
  readonly tasks = new Map<string, Task>();
  readonly configMaps = new Map<string, object>();
  /** Every Task that was created, as it was sent. */
  readonly created: Task[] = [];
  /** The names of the Tasks that any list has returned. */
  readonly listed = new Set<string>();
  readonly said: string[] = [];
  #genesis = recorded('genesis.bin');
  slots = RECORD.sites.map(aSlot);
  odometers: PublicOdometer[] = [];
  actors: object[] = [];
  /** May return another status for a new Task than its recorded one. */
  onCreate: (step: string) => Task['status'] | void = () => undefined;
  /** Is asked after a request was carried out. With true, its answer is lost. */
  resets: (path: string) => boolean = () => false;

  /** The group ends with the test. */
  static async start(): Promise<PlayedGroup> {
    const group = new PlayedGroup();
    const server = await testApiServer(async (path, body, { url = '' }) => {
      const query = Object.fromEntries(new URLSearchParams(url.split('?')[1]));
      const answer = await group.#answer(path, body, query);
      return group.resets(path) ? 'hang up' : answer;
    });
    writeFileSync(join(group.folder, 'kubeconfig'), server.kubeconfig);
    onTestFinished(async () => {
      await server[Symbol.asyncDispose]();
      rmSync(group.folder, { recursive: true });
    });
    return group;
  }

  get paidSteps(): string[] {
    return this.created.map((task) => noteOn(task, RECORD.name)!.step);
  }

  flags(keys = this.keys): Record<string, string> {
    return { kubeconfig: join(this.folder, 'kubeconfig'), genesis: this.#genesis, keys };
  }

  settings(keys?: string): Settings {
    return {
      text: (name) => this.flags(keys)[name],
      variable: () => undefined,
      flag: () => false,
      err: (line) => void this.said.push(line),
      now: () => new Date(RECORD.time),
      signal: new AbortController().signal,
    };
  }

  /** Returns the folder of a further submitter's key. */
  async newKeys(actor: string): Promise<string> {
    const { publicKey, privateKey: seed } = await generateSealKey();
    await submitterFolder(join(this.folder, actor), actor, { publicKey, seed });
    return join(this.folder, actor);
  }

  /** The recorded group is a free pilot. With fees and a chain, it can only be quoted. */
  chargeFees(): void {
    const { catalogue } = decodeGenesis(readFileSync(this.#genesis));
    this.#genesis = join(this.folder, 'genesis.bin');
    writeFileSync(this.#genesis, encodeGenesis(aGenesis({ catalogue })));
  }

  changeSlot(vault: string, change: Partial<PublishedSlot>): void {
    this.slots = this.slots.map((slot) => (slot.vault === vault ? { ...slot, ...change } : slot));
  }

  async #answer(path: string, body: unknown, query: TaskSelection): Promise<FakeApiResponse> {
    const [kind, name = ''] = path.split('/').slice(-2);
    if (kind === 'tasks') return found(this.tasks, name);
    if (kind === 'configmaps') return found(this.configMaps, name);
    if (kind === 'domains') return { body: { status: { places: this.slots, odometers: this.odometers } } };
    if (name === 'tasks') return body ? this.#create(body as Task) : this.#list(query);
    return { body: { items: name === 'actors' ? this.actors : [] } };
  }

  #list(selection: TaskSelection): FakeApiResponse {
    const items = selected(this.tasks.values(), selection);
    for (const { metadata } of items) this.listed.add(metadata.name);
    return { body: { items } };
  }

  async #create(task: Task): Promise<FakeApiResponse> {
    const { name } = task.metadata;
    if (this.tasks.has(name)) return { status: 409, body: {} };
    this.created.push(task);
    // Only a study's Tasks have a recorded result.
    if (!noteOn(task, RECORD.name)) return { status: 422, body: {} };
    const result = await recordedResult(task);
    const answering = await this.#deliver(result, task);
    if (result.training) this.tasks.set(answering.metadata.name, answering);
    const { metadata, status } = result.training?.parent ?? answering;
    this.tasks.set(name, {
      ...task,
      metadata: { ...task.metadata, uid: metadata.uid!, creationTimestamp: RECORD.time },
      status: this.onCreate(this.paidSteps.at(-1)!) || status!,
    });
    return found(this.tasks, name);
  }

  /** Writes the result's ConfigMap, and returns the recorded Task with a status that names it. */
  async #deliver({ task, files }: SavedResult, { metadata, spec: { resultKey } }: Task): Promise<Task> {
    let sealed = files['result.sealed']!;
    if (resultKey !== task.spec.resultKey) {
      const aad = envelopeAad(task.status!.envelopeDigest!);
      const plain = await open(await readSeed(this.keys, 'result.key'), 'task-result', unpackSealed(sealed), aad);
      sealed = packSealed(await seal(resultKey, 'task-result', plain, aad));
    }
    const entries = Object.entries({ ...files, 'result.sealed': sealed });
    const binaryData = Object.fromEntries(entries.map(([key, bytes]) => [key, Buffer.from(bytes).toString('base64')]));
    this.configMaps.set(metadata.name, { binaryData });
    const result = { ...task.status!.result!, configMap: metadata.name, digest: blobDigest(sealed) };
    return { ...task, spec: { ...task.spec, resultKey }, status: { ...task.status, result } };
  }
}
