/**
 * Three Vaults behind a fake API server. The real rules settle each Task, with made-up sums. A fit
 * gets the rounds of a recorded one.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NOW, symphony, type CliRun, type RunOptions } from '@scs/cli/testing/cli.ts';
import { readPublicFile, readSeed } from '@scs/client/core';
import type { TaskSelection } from '@scs/client/internal/kube/client.ts';
import type { PublicOdometer, PublishedSlot } from '@scs/client/internal/kube/objects.ts';
import { readSavedResult, type SavedResult } from '@scs/client/internal/result/saved-result.ts';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { loadPostgres } from '@scs/client/postgres';
import { forbidden, notFound, testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { recordedFile } from '@scs/client/testing/recorded.ts';
import { selected } from '@scs/client/testing/selectors.ts';
import { settledTask, submitterFolder } from '@scs/client/testing/settled-task.ts';
import { identifiersOf, semanticVersion } from '@scs/protocol/catalogue';
import { encodeGenesis, usages, type Genesis } from '@scs/protocol/governance';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { aCatalogue, aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import type { World } from '@scs/protocol/testing/world.ts';

await loadPostgres();

export const CATALOGUE = withTableFile(
  `table: sale
columns:
  cents: integer
  kind: [tea, milk]
  code: text
  day: date
  email: { identifier: email }
---
table: person
joins: [sale]
rows: one-per-subject
columns: { age: { type: integer, range: [0, 100] }, left_us: boolean, since: date }
---
table: contact
columns: { email: { identifier: email, joins: [sale] }, wave: [1, 2] }`,
  'tables.yaml',
  'CatalogueInvalid',
  aCatalogue(),
);

const NAMESPACE = 'roastery';
const CLASSES = ['query', 'compute', 'train'] as const;
const RESULT_KEY = {
  publicKey: (await readPublicFile(recordedFile(7, 'keys'))).resultKey!,
  seed: await readSeed(recordedFile(7, 'keys'), 'result.key'),
};

export const aSlot = (vault: string, more: Partial<PublishedSlot> = {}): PublishedSlot => ({
  vault,
  state: 'Serving',
  sizeBand: 2,
  classes: [...CLASSES],
  usages: [...usages],
  ...more,
});

export const aManifest = (spec: object) => ({
  apiVersion: API_VERSION,
  kind: 'Task' as const,
  metadata: { name: 'asked', namespace: NAMESPACE },
  spec: {
    class: 'query',
    usage: 'analytics',
    privacy: { epsilon: '0.3', minimumResultCardinality: 20 },
    coordination: { quorum: 'all' },
    maxFee: '80',
    ...spec,
  },
});

const offerTables = (world: World, { imports }: Published): void => {
  const domains = ['person', 'retail.purchase', 'sale'].map((name) => ({
    name,
    usages: [...usages],
    classes: [...CLASSES],
  }));
  world.block(
    ...vaultNames.map((vault) =>
      registerCommand(
        world,
        anOffer(vault, { revision: 1, sizeBand: 0, domains, ...(imports !== undefined && { imports }) }),
      ),
    ),
  );
};

/** The cluster shows these. By default, all three Vaults offer each table, with all its budget. */
export interface Published {
  readonly slots?: (table: string) => readonly PublishedSlot[];
  readonly odometers?: readonly PublicOdometer[];
  /** The import count that each Vault offers, and signs into its reservations. */
  readonly imports?: number | undefined;
}

const identifiers = identifiersOf(CATALOGUE, 'sale').map(({ column }) => column);
/** For joins: two Vaults have the sales, and the third has the contacts. */
export const TWO_SIDES: Published = {
  slots: (table) =>
    (table === 'contact' ? vaultNames.slice(2) : vaultNames.slice(0, 2)).map((vault) =>
      aSlot(vault, { matching: { identifiers, partners: [...vaultNames], hosts: ['alder'] } }),
    ),
};

export class SettlingGroup implements AsyncDisposable {
  readonly #ending = new AsyncDisposableStack();
  readonly #folder = mkdtempSync(join(tmpdir(), 'scs-settling-'));
  readonly #objects = new Map<string, object>();
  readonly #genesis: Genesis;
  readonly files = {
    keys: join(this.#folder, 'keys'),
    genesis: join(this.#folder, 'genesis.bin'),
    kubeconfig: join(this.#folder, 'kubeconfig'),
  };
  /** The Tasks that were created, as they were sent. */
  created: Task[] = [];
  published: Published = {};
  /** Counts the lists of Tasks that a real API server would read from etcd. */
  scans = 0;
  isCacheEmpty = false;
  /** Other Tasks are recorded, and then refused. */
  settles: (task: Task) => boolean = () => true;
  /** The time at which Tasks are admitted. */
  now = (): Date => NOW;
  /** These Tasks end as if their Vaults had refused. */
  rejects: (task: Task) => boolean = () => false;

  private constructor(genesis: Genesis) {
    this.#genesis = genesis;
  }

  static async start(changes: Partial<Genesis> = {}): Promise<SettlingGroup> {
    const group = new SettlingGroup(aGenesis({ catalogue: CATALOGUE, ...changes }));
    group.#ending.defer(() => rmSync(group.#folder, { recursive: true }));
    const server = group.#ending.use(
      await testApiServer((path, body, { url = '' }) =>
        group.#answer(path, body, Object.fromEntries(new URL(url, 'http://localhost').searchParams)),
      ),
    );
    writeFileSync(group.files.kubeconfig, server.kubeconfig);
    writeFileSync(group.files.genesis, encodeGenesis(group.#genesis));
    await submitterFolder(group.files.keys, 'roastery', RESULT_KEY);
    return group;
  }

  /** Forgets all Tasks. */
  reset(published: Published = {}): void {
    this.#objects.clear();
    this.created = [];
    this.isCacheEmpty = false;
    this.published = published;
  }

  /** Runs the plugin against this group. */
  run(args: readonly string[], options?: RunOptions): Promise<CliRun> {
    const flags = Object.entries(this.files).flatMap(([name, file]) => [`--${name}`, file]);
    return symphony([...args, ...flags, '-n', NAMESPACE], options);
  }

  async #answer(path: string, body: unknown, selection: TaskSelection): Promise<FakeApiResponse> {
    const [kind = '', name = ''] = path.split('/').slice(-2);
    if (name === 'selfsubjectreviews') return { body: { status: { userInfo: { username: 'roastery' } } } };
    if (body && name === 'tasks') return this.#create(body as Task).catch((error: unknown) => forbidden(String(error)));
    if (kind === 'domains') {
      const {
        imports,
        slots = () => vaultNames.map((vault) => aSlot(vault, { imports })),
        odometers = [],
      } = this.published;
      return { body: { status: { places: slots(name), odometers } } };
    }
    if (name === 'tasks') return this.#list(selection);
    if (kind !== 'tasks' && kind !== 'configmaps') return { body: { items: [] } };
    const object = this.#objects.get(name);
    if (object && body) this.#label(object as Task, body as Task);
    return object ? { body: object } : notFound(kind, name);
  }

  /** The Tasks that have a result, oldest first. */
  get tasks(): Task[] {
    return this.created.flatMap(({ metadata }) => (this.#objects.get(metadata.name) as Task | undefined) ?? []);
  }

  #list(selection: TaskSelection): FakeApiResponse {
    const isCached = selection.resourceVersion === '0';
    if (!isCached) this.scans += 1;
    return { body: { items: isCached && this.isCacheEmpty ? [] : selected(this.tasks, selection) } };
  }

  #label({ metadata }: Task, patch: Task): void {
    Object.assign(metadata, { labels: { ...metadata.labels, ...patch.metadata.labels } });
  }

  async #create(sent: Task): Promise<FakeApiResponse> {
    this.created.push(sent);
    if (!this.settles(sent)) throw new Error('The test needs no result.');
    if (this.rejects(sent))
      return { status: 201, body: { ...sent, status: { state: 'rejected', reason: 'VaultRefused' } } };
    const { metadata, status } = await (sent.spec.fit ? this.#replayFit() : this.#settle(sent));
    const task = { ...sent, metadata: { ...sent.metadata, uid: metadata.uid }, status };
    this.#objects.set(sent.metadata.name, task);
    return { status: 201, body: task };
  }

  async #settle({ metadata: { name }, spec }: Task): Promise<Task> {
    const uid = String(this.created.length).padStart(32, 'a');
    const settled = await settledTask({
      genesis: this.#genesis,
      resultKey: RESULT_KEY,
      at: this.now().getTime(),
      admit: { type: 'task.admit', uid, name, namespace: NAMESPACE, spec, user: 'roastery' },
      prepare: (world) => offerTables(world, this.published),
    });
    this.#keep(settled);
    return settled.task;
  }

  async #replayFit(): Promise<Task> {
    const last = await readSavedResult(recordedFile(7, 'fit-linear.saved'));
    for (const round of [...last.training!.earlier, last]) this.#keep(round);
    const { parent } = last.training!;
    return { ...parent, status: { ...parent.status, semanticVersion: semanticVersion(this.#genesis.catalogue) } };
  }

  #keep({ task, files }: Pick<SavedResult, 'task' | 'files'>): void {
    const entries = Object.entries(files).map(([name, bytes]) => [name, Buffer.from(bytes).toString('base64')]);
    this.#objects.set(task.status!.result!.configMap, { binaryData: Object.fromEntries(entries) });
    this.#objects.set(task.metadata.name, task);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#ending.disposeAsync();
  }
}
