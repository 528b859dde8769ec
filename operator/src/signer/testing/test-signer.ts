/** A signer on a cluster in memory, with its admission policy in force and with fake masters. */
import { API_VERSION } from '@scs/protocol/resources';
import type { Clock } from '@scs/runtime';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { memoryLogger } from '@scs/runtime/testing/loggers.ts';
import { ApiError } from '../../kube/errors.ts';
import type { EventOccurrence } from '../../kube/events.ts';
import type { Secret } from '../../kube/objects.ts';
import { MemoryCluster, type ApiRequest } from '../../kube/testing/memory-cluster.ts';
import type { Requeue } from '../../kube/work-queue.ts';
import type { AppliedTask } from '../applied-task.ts';
import { readConfig, type SignerConfig } from '../config.ts';
import type { SignerContext } from '../context.ts';
import { Records } from '../records.ts';
import { Pools } from '../schedule/pools.ts';
import { Turns } from '../spending/turns.ts';
import { reconcileTask } from '../task-reconciler.ts';
import { ENVIRONMENT } from './environment.ts';
import { FakeMasters } from './fake-masters.ts';

export const POLICY = 'ValidatingAdmissionPolicy';
export const BINDING = 'ValidatingAdmissionPolicyBinding';
export const DENIAL = `${POLICY} 'only-users' with binding 'only-users' denied request`;

export const PROBES = ['probe', 'edit probe'];

/** This spec leaves budget and fee to the signer. */
export const SHORT = { privacy: undefined, maxFee: undefined };
/** This spec needs a step that finds bounds. */
export const SUM = { sql: 'SELECT sum(spend) AS cents FROM retail.purchase' };

/** As in an API server, a field that `given` sets to undefined is absent. */
export const anAppliedTask = (given: object = {}, name = 'buyers'): AppliedTask => {
  const spec = { sql: 'SELECT count(*) FROM retail.purchase', privacy: { epsilon: '0.5' }, maxFee: '10', ...given };
  const task = { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace: 'roastery' }, spec };
  return JSON.parse(JSON.stringify(task)) as AppliedTask;
};

/** Names a request to the cluster, as in "create record". */
const nameOf = ({ verb, kind, name = '', options }: ApiRequest): string => {
  if (options?.dryRun && kind === 'Secret') return 'time';
  if (options?.dryRun) return verb === 'create' ? 'probe' : 'edit probe';
  if (verb === 'replaceStatus') return 'status';
  if (name.startsWith('scs-question-')) return `${verb} record`;
  if (name === 'scs-schedule-shares') return `${verb} shares`;
  return `${verb} ${name.endsWith('-result') ? 'answer' : kind}`;
};

export class TestSigner {
  readonly clock = fakeClock();
  /** The signer's clock is this far ahead of the API server's. */
  skewMs = 0;
  readonly cluster = new MemoryCluster([], () => this.clock.now() - this.skewMs);
  readonly masters: FakeMasters;
  readonly logger = memoryLogger();
  readonly shutdown = new AbortController();
  readonly events: EventOccurrence[] = [];
  /** The requests of the last reconcile, to the cluster and to the masters. */
  requests: string[] = [];
  writes: string[] = [];
  /** Requests of these names fail. The policy denies both probes. */
  readonly failures = new Map<string, Error>(PROBES.map((probe) => [probe, new ApiError('Forbidden', 403, DENIAL)]));
  /** These two may throw. */
  onRequest: (name: string) => unknown = () => undefined;
  onWrite: (name: string) => unknown = () => undefined;
  context: SignerContext;

  constructor(variables: NodeJS.ProcessEnv = {}, mastersAt = (clock: Clock) => new FakeMasters(clock)) {
    this.masters = mastersAt(this.clock);
    this.context = this.#newContext(readConfig({ ...ENVIRONMENT, ...variables }));
    this.cluster.onRequest = (request) => this.#request(nameOf(request));
    this.cluster.onWrite = (request) => this.#write(nameOf(request));
    this.masters.onRequest = (verb) => this.#request(`${verb} step`);
    this.masters.onWrite = (verb) => this.#write(`${verb} step`);
    this.install(POLICY);
    this.install(BINDING);
    this.clock.advance(60_000);
  }

  install(kind: string, metadata: object = {}): void {
    const apiVersion = 'admissionregistration.k8s.io/v1';
    this.cluster.put({ apiVersion, kind, metadata: { name: 'only-users', ...metadata }, spec: {} });
  }

  /** Forgets all that a process keeps in memory. */
  restart(): void {
    this.context = this.#newContext(this.context.config);
  }

  /** Creates a Task, in place of any of that name. */
  apply(spec: object = {}, name = 'buyers'): AppliedTask {
    return this.cluster.put(anAppliedTask(spec, name));
  }

  /** Changes these fields of a Task's spec. */
  edit(fields: object, name = 'buyers'): AppliedTask {
    const { metadata, spec, ...task } = this.task(name)!;
    const generation = metadata.generation! + 1;
    return this.cluster.put({ ...task, metadata: { ...metadata, generation }, spec: { ...spec, ...fields } });
  }

  /** Reconciles after this time, and returns what the Task shows. */
  async after(ms = 0, name = 'buyers'): Promise<string> {
    this.clock.advance(ms);
    await this.reconcile(name);
    return this.shown(name);
  }

  deleteTask(name = 'buyers'): void {
    this.cluster.remove('Task', name);
  }

  /** A new generation is reconciled twice, as its first status brings it back into the queue. */
  async reconcile(name = 'buyers'): Promise<Requeue> {
    const task = this.task(name);
    if (task && task.status?.observedGeneration !== task.metadata.generation)
      await reconcileTask(this.context, name, task);
    this.requests = [];
    this.writes = [];
    return reconcileTask(this.context, name, this.task(name));
  }

  async ask(spec: object = {}, name = 'buyers'): Promise<string> {
    this.apply(spec, name);
    await this.reconcile(name);
    return this.shown(name);
  }

  task(name = 'buyers'): AppliedTask | undefined {
    return this.cluster.find('Task', name);
  }

  /** The Task's true condition and its reason, as in "Ready Answered". */
  shown(name = 'buyers'): string {
    const holding = this.task(name)?.status?.conditions?.filter(({ status }) => status === 'True') ?? [];
    return holding.map(({ type, reason }) => `${type} ${reason}`).join();
  }

  secret(name = 'buyers'): Secret | undefined {
    return this.cluster.find('Secret', `${name}-result`);
  }

  answer(name = 'buyers', file = 'result.csv'): string | undefined {
    const content = this.secret(name)?.data?.[file];
    return content && Buffer.from(content, 'base64').toString();
  }

  #newContext(config: SignerConfig): SignerContext {
    const { cluster, masters, clock, logger } = this;
    return {
      config,
      cluster,
      masters,
      clock,
      logger,
      signal: this.shutdown.signal,
      records: new Records(cluster, config.namespace),
      pools: new Pools(cluster, config.namespace),
      outlooks: new Map(),
      tasks: () => cluster.all<AppliedTask>('Task'),
      turns: new Turns(() => undefined),
      newcomers: new Map(),
      isWatched: () => false,
      waiting: new Map(),
      finished: new Set(),
      events: { record: (event) => void this.events.push(event) },
    };
  }

  #request(name: string): void {
    this.requests.push(name);
    this.onRequest(name);
    const failure = this.failures.get(name);
    if (failure) throw failure;
  }

  #write(name: string): void {
    this.writes.push(name);
    this.onWrite(name);
  }
}
