/** The masters' cluster behind a fake API server, with three Vaults, for the real client. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { notFound, testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { settledTask, submitterFolder, type SettleOptions } from '@scs/client/testing/settled-task.ts';
import { generateSealKey } from '@scs/proto';
import { encodeGenesis, usages } from '@scs/protocol/governance';
import { definitions, type Task } from '@scs/protocol/resources';
import { aCatalogueOfNumbers, aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { ignoring } from '../../kube/errors.ts';
import { MemoryCluster } from '../../kube/testing/memory-cluster.ts';
import { asObject } from '../../kube/wire.ts';
import { costOf } from '../applied-task.ts';
import type { GroupConfig } from '../config.ts';
import { openGroup } from '../masters/group.ts';
import { mastersOf, type Masters } from '../masters/masters.ts';
import type { Threads } from '../masters/threads.ts';
import type { QuestionRecord, Step } from '../records.ts';
import { anAppliedTask } from './test-signer.ts';

export const GENESIS = aGenesis({ catalogue: aCatalogueOfNumbers() });
const { publicKey, privateKey } = await generateSealKey();
export const RESULT_KEY = { publicKey, seed: privateKey };

const kindOf = (plural: string | undefined): string | undefined =>
  plural === 'configmaps' ? 'ConfigMap' : definitions.find((one) => one.plural === plural)?.kind;

/** Answers a request of the client from a cluster in memory. */
export const replyFrom = async (
  cluster: MemoryCluster,
  method: string | undefined,
  path: string,
  body: unknown,
): Promise<FakeApiResponse> => {
  const [plural = '', name = ''] = path.split('/').slice(-2);
  if (name === 'selfsubjectreviews') return { body: {} };
  if (method === 'POST') {
    const created = await cluster.create(asObject(body)).catch(ignoring('AlreadyExists'));
    return created ? { body: created } : { status: 409, body: {} };
  }
  const kind = kindOf(plural);
  if (!kind) return { body: { items: cluster.all(kindOf(name) ?? name) } };
  const found = cluster.find(kind, name);
  if (method === 'DELETE') cluster.remove(kind, name);
  return found ? { body: found } : notFound(plural, name);
};

export class ServedMasters {
  readonly objects = new MemoryCluster();
  /** Replies to the paths that end so, in place of the usual ones. `*` is any path. */
  readonly replies = new Map<string, FakeApiResponse>();
  /** The client's pauses, which take no time. */
  readonly pauses: number[] = [];
  onPause: () => unknown = () => undefined;
  nowMs = GENESIS.time + 60_000;
  vaults: readonly string[] = vaultNames;
  /** Each Vault has a budget of 4,000,000 micro-rho. */
  spent = '0';
  /** Further fields of each Vault's slot. */
  slot: object = {};
  readonly config: GroupConfig;

  private constructor(folder: string) {
    this.config = {
      keysFolder: join(folder, 'keys'),
      genesisFile: join(folder, 'genesis.bin'),
      groupKubeconfig: join(folder, 'kubeconfig'),
      groupNamespace: 'roastery',
      systemNamespace: undefined,
      inherited: { commonLabels: { team: 'coffee' } },
    };
  }

  /** The server ends with the test. */
  static async start(): Promise<ServedMasters> {
    const ending = new AsyncDisposableStack();
    onTestFinished(() => ending.disposeAsync());
    const served = new ServedMasters(ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-signer-'))).path);
    const server = ending.use(await testApiServer((path, body, { method }) => served.#reply(method, path, body)));
    writeFileSync(served.config.groupKubeconfig!, server.kubeconfig);
    writeFileSync(served.config.genesisFile, encodeGenesis(GENESIS));
    await submitterFolder(served.config.keysFolder, 'roastery', RESULT_KEY);
    return served;
  }

  async connect(config: Partial<GroupConfig> = {}, threads?: Threads): Promise<Masters> {
    const sleep = async (ms: number): Promise<void> => {
      this.pauses.push(ms);
      this.onPause();
    };
    const clock = { now: () => this.nowMs, sleep };
    const group = await openGroup({ ...this.config, ...config }, clock, new AbortController().signal);
    return mastersOf({ ...group, ...(threads && { threads }) });
  }

  /** Takes the step's Task through the real rules, and shows it with its result and proof. */
  async complete({ name, unsent }: Pick<Step, 'name' | 'unsent'>, more: SettleOptions = {}): Promise<Task> {
    const { metadata, spec } = asObject<Task>(JSON.parse(unsent!));
    const identity = { name, namespace: 'roastery', uid: digestOf(name).slice(0, 32) };
    const admit = { type: 'task.admit', ...identity, spec, user: 'roastery' } as const;
    const options = { genesis: GENESIS, resultKey: RESULT_KEY, at: this.nowMs, admit, ...more };
    const { task, files } = await settledTask(options);
    const entries = Object.entries(files).map(([file, bytes]) => [file, Buffer.from(bytes).toString('base64')]);
    this.objects.put({
      kind: 'ConfigMap',
      metadata: { name: `${name}-result` },
      binaryData: Object.fromEntries(entries),
    });
    return this.objects.put({ ...task, metadata: { ...metadata, ...identity } });
  }

  #domainStatus(): object {
    const budget = { limit: '4000000', actorShare: '4000000', reserved: '0', spent: this.spent, actors: [] };
    const offer = { state: 'Serving', active: true, sizeBand: 1, classes: ['query'], usages };
    return {
      places: this.vaults.map((vault) => ({ vault, ...offer, ...this.slot })),
      odometers: this.vaults.flatMap((vault) => usages.map((usage) => ({ vault, usage, ...budget }))),
    };
  }

  async #reply(method: string | undefined, path: string, body: unknown): Promise<FakeApiResponse> {
    const [plural, name = ''] = path.split('/').slice(-2);
    const scripted = this.replies.get(name) ?? this.replies.get('*');
    if (scripted) return scripted;
    if (plural === 'domains') return { body: { status: this.#domainStatus() } };
    return replyFrom(this.objects, method, path, body);
  }
}

export const ID = '0123456789abcdef';
export const NAME = 'buyers-0123456789';
export const TERMS = {
  class: 'query',
  usage: 'marketing',
  privacy: { epsilon: '0.5', minimumResultCardinality: 10 },
  coordination: { quorum: 2 },
  maxFee: '20',
};
export const QUERY = { sql: undefined, query: { domain: 'retail.purchase' } };

export const taskOf = ({ unsent }: Step): Task => asObject(JSON.parse(unsent!));

/** `sign` signs the next step of a question with this spec. */
export const setUp = async (spec: object = QUERY) => {
  const served = await ServedMasters.start();
  const masters = await served.connect();
  const task = anAppliedTask({ ...TERMS, ...spec });
  const record: QuestionRecord = {
    version: 1,
    generation: 1,
    id: ID,
    namespace: 'roastery',
    name: 'buyers',
    ...costOf(task),
    steps: [],
  };
  const sign = (change: Partial<QuestionRecord> = {}) => masters.sign(task, { ...record, ...change });
  return { served, masters, task, record, sign };
};
