/** The plugin's Kubernetes client, for Tasks, results and the genesis. Its errors are readable. */
import { addAbortListener } from 'node:events';
import { ApiException, AuthenticationV1Api, CoreV1Api, CustomObjectsApi } from '@kubernetes/client-node';
import type { z } from 'zod';
import { GROUP, SUBMITTED_BY, VERSION, type Task } from '@scs/protocol/resources';
import { parseAs } from '../files/yaml-file.ts';
import type { Settings } from '../settings.ts';
import { ignoring, ScsError, UsageError } from '../errors.ts';
import {
  configMapFiles,
  domainSlotsFrom,
  eventsFrom,
  odometersFrom,
  secretFiles,
  settlementFrom,
  taskFrom,
  tasksFrom,
  type PublicOdometer,
  type PublishedSlot,
  type SettlementObject,
  type TaskEvent,
} from './objects.ts';
import { toCliError } from '../kube-errors.ts';
import { kubeConfig, type Kubeconfig } from '../kubeconfig/kubeconfig.ts';

/** The timeout of one request to the API server. */
const API_TIMEOUT_MS = 30_000;
/** A frozen pod accepts connections and never answers. */
const POD_PROXY_TIMEOUT_MS = 5_000;
const LIST_PAGE_SIZE = 500;
export const MAX_TASKS = 10_000;

export interface TaskSelection {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface KubeAccess {
  readonly namespace: string;
  /** Reads a Task, by default from the client's namespace. Throws for an unsigned one. */
  task(name: string, namespace?: string): Promise<Task>;
  /** Creates the Task in its own namespace, annotated with the caller's user name (N5). */
  createTask(task: Task, dryRun: boolean): Promise<Task>;
  /** Deletes exactly this object, and never a later one of the same name. */
  deleteTask(task: Task): Promise<void>;
  /** Returns data and binaryData together as bytes, or undefined if the ConfigMap doesn't exist. */
  configMap(namespace: string, name: string): Promise<Readonly<Record<string, Uint8Array>> | undefined>;
  /** Returns the data as bytes, or undefined if the Secret doesn't exist. */
  secret(namespace: string, name: string): Promise<Readonly<Record<string, Uint8Array>> | undefined>;
  /** Returns the Settlement object of a batch, if there is one. Only its schema is checked. */
  settlement(name: string): Promise<SettlementObject | undefined>;
  /**
   * Returns a domain's public odometers (B4), if the masters show any. Only their schema is
   * checked.
   */
  odometers(domain: string): Promise<readonly PublicOdometer[] | undefined>;
  /** Returns the Vault slots of a domain, as the masters show them. */
  vaultSlots(domain: string): Promise<readonly PublishedSlot[]>;
  /** Returns the Cancelled event of a deleted task, as long as the API server keeps it. */
  cancellation(name: string): Promise<TaskEvent | undefined>;
  /**
   * Sends a GET to a pod through the API server's proxy. Returns undefined if there is no such pod.
   */
  getFromPod(of: string, pod: string, port: number, path: string): Promise<string | undefined>;
  /** Returns the task's events, oldest first. */
  events(task: Task): Promise<readonly TaskEvent[]>;
  /** Lists the Tasks of namespace `of`, by default 10,000 at most. Malformed ones are skipped. */
  tasks(of: string, most?: number, selection?: TaskSelection): Promise<readonly Task[]>;
  /** Sets one label of exactly this object. */
  labelTask?(task: Task, key: string, value: string): Promise<void>;
}

/**
 * Creates the client without sending a request. Throws ScsError if the context or file is missing.
 */
export const connect = (settings: Settings): KubeAccess => {
  const config = kubeConfig(settings);
  const namespace =
    settings.text('namespace') ?? config.getContextObject(config.getCurrentContext())?.namespace ?? 'default';
  const objects = config.makeApiClient(CustomObjectsApi);
  const core = config.makeApiClient(CoreV1Api);
  const authentication = config.makeApiClient(AuthenticationV1Api);
  const taskResource = { group: GROUP, version: VERSION, plural: 'tasks' };
  const ask = callerFor(settings, config);
  const askOptional = <T>(what: string, call: () => Promise<T>, limitMs?: number): Promise<T | undefined> =>
    ask(what, call, limitMs).catch(ignoring('NotFound'));
  const clusterObject = (plural: string, name: string): Promise<unknown> =>
    objects.getClusterCustomObject({ ...taskResource, plural, name });
  const eventsWith = async (fieldSelector: string, of = namespace): Promise<readonly TaskEvent[]> => {
    const about = { namespace: of, fieldSelector, limit: LIST_PAGE_SIZE };
    return eventsFrom(await ask(`the events of ${of}`, () => core.listNamespacedEvent(about)));
  };
  return {
    namespace,
    task: (name, of = namespace) =>
      ask(`task ${of}/${name}`, async () =>
        taskFrom(await objects.getNamespacedCustomObject({ ...taskResource, namespace: of, name })),
      ).catch((cause: unknown) => {
        throw settings.text('namespace') === undefined ? withNamespaceHint(cause) : cause;
      }),
    createTask: async (task, dryRun) => {
      const of = task.metadata.namespace ?? namespace;
      const review = ask('your user name', () => authentication.createSelfSubjectReview({ body: {} }));
      const self = await review.catch(ignoring('Forbidden'));
      const body = withSubmitterAnnotation(task, self?.status?.userInfo?.username);
      const request = {
        ...taskResource,
        namespace: of,
        body,
        fieldManager: 'kubectl-symphony',
        fieldValidation: 'Strict',
      };
      const { name } = task.metadata;
      let attempts = 0;
      return ask(`task ${of}/${name}`, async () => {
        attempts++;
        try {
          return taskFrom(await objects.createNamespacedCustomObject(dryRun ? { ...request, dryRun: 'All' } : request));
        } catch (cause) {
          // An attempt whose answer was lost may have created the Task.
          if (attempts === 1 || !(cause instanceof ApiException) || cause.code !== 409) throw cause;
          return taskFrom(await objects.getNamespacedCustomObject({ ...taskResource, namespace: of, name }));
        }
      });
    },
    deleteTask: async ({ metadata: { name, namespace: of = namespace, uid = '' } }) => {
      const request = { ...taskResource, namespace: of, name, body: { preconditions: { uid } } };
      await askOptional(`task ${of}/${name}`, () => objects.deleteNamespacedCustomObject(request));
    },
    labelTask: async ({ metadata: { name, namespace: of = namespace, uid, labels } }, key, value) => {
      // A JSON Pointer writes "/" as "~1" (RFC 6901).
      const change = labels
        ? { op: 'add', path: `/metadata/labels/${key.replace('/', '~1')}`, value }
        : { op: 'add', path: '/metadata/labels', value: { [key]: value } };
      const body = [{ op: 'test', path: '/metadata/uid', value: uid }, change];
      const request = { ...taskResource, namespace: of, name, body, fieldManager: 'kubectl-symphony' };
      await askOptional(`task ${of}/${name}`, () => objects.patchNamespacedCustomObject(request));
    },
    configMap: async (of, name) => {
      const found = await askOptional(`ConfigMap ${of}/${name}`, () =>
        core.readNamespacedConfigMap({ namespace: of, name }),
      );
      return found && configMapFiles(found);
    },
    secret: async (of, name) => {
      const found = await askOptional(`Secret ${of}/${name}`, () => core.readNamespacedSecret({ namespace: of, name }));
      return found && secretFiles(found);
    },
    getFromPod: (of, pod, port, path) =>
      askOptional(
        `pod ${of}/${pod}`,
        () => core.connectGetNamespacedPodProxyWithPath({ namespace: of, name: `${pod}:${port}`, path }),
        POD_PROXY_TIMEOUT_MS,
      ),
    settlement: async (name) => {
      const found = await askOptional(`Settlement ${name}`, () => clusterObject('settlements', name));
      return found === undefined ? undefined : settlementFrom(found);
    },
    odometers: async (domain) => {
      const found = await askOptional(`Domain ${domain}`, () => clusterObject('domains', domain));
      return found === undefined ? undefined : odometersFrom(found);
    },
    vaultSlots: async (name) => domainSlotsFrom(await ask(`Domain ${name}`, () => clusterObject('domains', name))),
    cancellation: async (name) => {
      const events = await eventsWith(`involvedObject.kind=Task,involvedObject.name=${name}`);
      return events.slice(-1).find(({ reason }) => reason === 'Cancelled');
    },
    events: ({ metadata }) => eventsWith(`involvedObject.uid=${metadata.uid}`, metadata.namespace),
    tasks: async (of, most = MAX_TASKS, selection = {}) => {
      const found: Task[] = [];
      let continueToken: string | undefined;
      do {
        const paging =
          continueToken === undefined ? { limit: LIST_PAGE_SIZE } : { limit: LIST_PAGE_SIZE, _continue: continueToken };
        const listed = tasksFrom(
          await ask(`the tasks of ${of}`, () =>
            objects.listNamespacedCustomObject({ ...taskResource, namespace: of, ...selection, ...paging }),
          ),
        );
        found.push(...listed.tasks);
        continueToken = listed.next;
      } while (continueToken && found.length < most);
      return found;
    },
  };
};

/**
 * Annotates the Task with the user's name. An API server that can't add the user name itself
 * requires it, and accepts only the caller's.
 */
const withSubmitterAnnotation = (task: Task, user: string | undefined): Task => {
  const annotations = { ...(user && { [SUBMITTED_BY]: user }), ...task.metadata.annotations };
  return { ...task, metadata: { ...task.metadata, annotations } };
};

const withNamespaceHint = (cause: unknown): unknown =>
  cause instanceof ScsError && cause.code === 'NotFound'
    ? new ScsError(cause.code, `${cause.message}. If it is in another namespace, say so with -n NAMESPACE.`)
    : cause;

/** Wraps requests with a timeout, and aborts them when the user interrupts. */
export const apiCaller =
  (signal: AbortSignal, config: Kubeconfig) =>
  async <T>(what: string, call: () => Promise<T>, limitMs = API_TIMEOUT_MS): Promise<T> => {
    const cutOff = Promise.withResolvers<never>();
    // A signal of its own spares the shared one a listener for each request.
    using _listener = addAbortListener(AbortSignal.any([signal]), () =>
      cutOff.reject(new ScsError('Interrupted', 'Interrupted.')),
    );
    try {
      // The time that a person takes to sign in is not the API server's.
      await Promise.race([config.signIn(), cutOff.promise]);
      const late = `The API server gave no answer about ${what} in ${limitMs / 1000} s.`;
      using _timer = setTimeout(() => cutOff.reject(new ScsError('ClusterUnreachable', late)), limitMs);
      return await Promise.race([call(), cutOff.promise]);
    } catch (cause) {
      if (cause instanceof ApiException && cause.code === 401) config.signOut();
      throw cause instanceof ScsError ? cause : toCliError(what, cause);
    }
  };

const callerFor = ({ signal, retrying }: Settings, config: Kubeconfig): ReturnType<typeof apiCaller> => {
  const ask = apiCaller(signal, config);
  return retrying ? (what, call, limitMs) => retrying(() => ask(what, call, limitMs)) : ask;
};

/** Accepts "task/name", "tasks/name" or "name". Throws UsageError. */
export const taskName = (word: string | undefined): string => {
  const name = word?.replace(/^(tasks?|tasks?\.scp\.symphony\.foundation)\//, '');
  if (!name) throw new UsageError('Which task? Give task/NAME.');
  if (!/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(name)) throw new UsageError(`${name} is not a task's name.`);
  return name;
};

/** Sends one request about our cluster-scoped objects, and validates the response. */
export const requestClusterObject = async <T>(
  settings: Settings,
  what: string,
  schema: z.ZodType<T>,
  call: (api: CustomObjectsApi) => Promise<unknown>,
): Promise<T> => {
  const config = kubeConfig(settings);
  const ask = callerFor(settings, config);
  const answer = await ask(what, () => call(config.makeApiClient(CustomObjectsApi)));
  return parseAs(schema, answer, 'AnswerMalformed', `The API server's answer is not ${what}`);
};
