/** The plugin's Kubernetes client, for Tasks, results and the genesis. Its errors are readable. */
import { addAbortListener } from 'node:events';
import {
  ApiException,
  AuthenticationV1Api,
  CoreV1Api,
  CustomObjectsApi,
  PatchStrategy,
  setHeaderOptions,
} from '@kubernetes/client-node';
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
const TASK_RESOURCE = { group: GROUP, version: VERSION, plural: 'tasks' };
const FIELD_MANAGER = 'kubectl-symphony';
const HTTP_CONFLICT = 409;
const AS_MERGE_PATCH = setHeaderOptions('Content-Type', PatchStrategy.MergePatch);

export interface TaskSelection {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Selects from the API server's cache, and reads nothing from etcd. The list may lag behind. */
  readonly resourceVersion?: '0';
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
  getFromPod(namespace: string, pod: string, port: number, path: string): Promise<string | undefined>;
  /** Returns the task's events, oldest first. */
  events(task: Task): Promise<readonly TaskEvent[]>;
  /** Lists the Tasks of a namespace, by default 10,000 at most. Malformed ones are skipped. */
  tasks(namespace: string, most?: number, selection?: TaskSelection): Promise<readonly Task[]>;
  /** Sets one label of exactly this object. */
  labelTask?(task: Task, key: string, value: string): Promise<void>;
}

/** The API clients. Each request goes through `send`, for timeouts and readable errors. */
interface Apis {
  readonly objects: CustomObjectsApi;
  readonly core: CoreV1Api;
  readonly authentication: AuthenticationV1Api;
  readonly send: ReturnType<typeof apiCaller>;
  readonly defaultNamespace: string;
}

/** Returns undefined if the object does not exist. */
const sendOptional = <T>(
  { send }: Apis,
  what: string,
  call: () => Promise<T>,
  limitMs?: number,
): Promise<T | undefined> => send(what, call, limitMs).catch(ignoring('NotFound'));

const getTask = async ({ objects }: Apis, namespace: string, name: string): Promise<Task> =>
  taskFrom(await objects.getNamespacedCustomObject({ ...TASK_RESOURCE, namespace, name }));

const getClusterObject = ({ objects }: Apis, plural: string, name: string): Promise<unknown> =>
  objects.getClusterCustomObject({ group: GROUP, version: VERSION, plural, name });

const createTask = async (apis: Apis, task: Task, dryRun: boolean): Promise<Task> => {
  const { objects, authentication, send } = apis;
  const { name } = task.metadata;
  const namespace = task.metadata.namespace ?? apis.defaultNamespace;
  const review = send('your user name', () => authentication.createSelfSubjectReview({ body: {} }));
  const self = await review.catch(ignoring('Forbidden'));
  const body = withSubmitterAnnotation(task, self?.status?.userInfo?.username);
  const request = { ...TASK_RESOURCE, namespace, body, fieldManager: FIELD_MANAGER, fieldValidation: 'Strict' };
  let attempts = 0;
  return send(`task ${namespace}/${name}`, async () => {
    attempts++;
    try {
      return taskFrom(await objects.createNamespacedCustomObject(dryRun ? { ...request, dryRun: 'All' } : request));
    } catch (cause) {
      // `send` may retry, and an attempt whose answer was lost may have created the Task.
      const alreadyExists = cause instanceof ApiException && cause.code === HTTP_CONFLICT;
      if (attempts > 1 && alreadyExists) return getTask(apis, namespace, name);
      throw cause;
    }
  });
};

const deleteTask = async (apis: Apis, { metadata }: Task): Promise<void> => {
  const { name, namespace = apis.defaultNamespace, uid = '' } = metadata;
  const request = { ...TASK_RESOURCE, namespace, name, body: { preconditions: { uid } } };
  await sendOptional(apis, `task ${namespace}/${name}`, () => apis.objects.deleteNamespacedCustomObject(request));
};

const labelTask = async (apis: Apis, { metadata }: Task, key: string, value: string): Promise<void> => {
  const { name, namespace = apis.defaultNamespace, uid } = metadata;
  // A uid can't be changed, so the patch fails on a later object of the same name.
  const body = { metadata: { uid, labels: { [key]: value } } };
  const request = { ...TASK_RESOURCE, namespace, name, body, fieldManager: FIELD_MANAGER };
  await sendOptional(apis, `task ${namespace}/${name}`, () =>
    apis.objects.patchNamespacedCustomObject(request, AS_MERGE_PATCH),
  );
};

const listTasks = async (
  { objects, send }: Apis,
  namespace: string,
  most: number,
  { resourceVersion, ...selectors }: TaskSelection,
): Promise<Task[]> => {
  const found: Task[] = [];
  let continueToken: string | undefined;
  do {
    // The API server refuses a version beside a continue token.
    const paging = continueToken ? { _continue: continueToken } : resourceVersion && { resourceVersion };
    const request = { ...TASK_RESOURCE, namespace, ...selectors, ...paging, limit: LIST_PAGE_SIZE };
    const page = tasksFrom(await send(`the tasks of ${namespace}`, () => objects.listNamespacedCustomObject(request)));
    found.push(...page.tasks);
    continueToken = page.next;
  } while (continueToken && found.length < most);
  return found;
};

const listEvents = async (
  apis: Apis,
  fieldSelector: string,
  namespace = apis.defaultNamespace,
): Promise<readonly TaskEvent[]> => {
  const request = { namespace, fieldSelector, limit: LIST_PAGE_SIZE };
  return eventsFrom(await apis.send(`the events of ${namespace}`, () => apis.core.listNamespacedEvent(request)));
};

const apisFor = (settings: Settings): Apis => {
  const config = kubeConfig(settings);
  return {
    defaultNamespace:
      settings.text('namespace') ?? config.getContextObject(config.getCurrentContext())?.namespace ?? 'default',
    objects: config.makeApiClient(CustomObjectsApi),
    core: config.makeApiClient(CoreV1Api),
    authentication: config.makeApiClient(AuthenticationV1Api),
    send: callerFor(settings, config),
  };
};

/**
 * Creates the client without sending a request. Throws ScsError if the context or file is missing.
 */
export const connect = (settings: Settings): KubeAccess => {
  const apis = apisFor(settings);
  const { core, send, defaultNamespace } = apis;
  return {
    namespace: defaultNamespace,
    task: (name, namespace = defaultNamespace) =>
      send(`task ${namespace}/${name}`, () => getTask(apis, namespace, name)).catch((cause: unknown) => {
        throw settings.text('namespace') === undefined ? withNamespaceHint(cause) : cause;
      }),
    createTask: (task, dryRun) => createTask(apis, task, dryRun),
    deleteTask: (task) => deleteTask(apis, task),
    labelTask: (task, key, value) => labelTask(apis, task, key, value),
    configMap: async (namespace, name) => {
      const found = await sendOptional(apis, `ConfigMap ${namespace}/${name}`, () =>
        core.readNamespacedConfigMap({ namespace, name }),
      );
      return found && configMapFiles(found);
    },
    secret: async (namespace, name) => {
      const found = await sendOptional(apis, `Secret ${namespace}/${name}`, () =>
        core.readNamespacedSecret({ namespace, name }),
      );
      return found && secretFiles(found);
    },
    getFromPod: (namespace, pod, port, path) =>
      sendOptional(
        apis,
        `pod ${namespace}/${pod}`,
        () => core.connectGetNamespacedPodProxyWithPath({ namespace, name: `${pod}:${port}`, path }),
        POD_PROXY_TIMEOUT_MS,
      ),
    settlement: async (name) => {
      const found = await sendOptional(apis, `Settlement ${name}`, () => getClusterObject(apis, 'settlements', name));
      return found === undefined ? undefined : settlementFrom(found);
    },
    odometers: async (domain) => {
      const found = await sendOptional(apis, `Domain ${domain}`, () => getClusterObject(apis, 'domains', domain));
      return found === undefined ? undefined : odometersFrom(found);
    },
    vaultSlots: async (domain) =>
      domainSlotsFrom(await send(`Domain ${domain}`, () => getClusterObject(apis, 'domains', domain))),
    cancellation: async (name) => {
      const events = await listEvents(apis, `involvedObject.kind=Task,involvedObject.name=${name}`);
      const latest = events.at(-1);
      return latest?.reason === 'Cancelled' ? latest : undefined;
    },
    events: ({ metadata }) => listEvents(apis, `involvedObject.uid=${metadata.uid}`, metadata.namespace),
    tasks: (namespace, most = MAX_TASKS, selection = {}) => listTasks(apis, namespace, most, selection),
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
  const send = apiCaller(signal, config);
  return retrying ? (what, call, limitMs) => retrying(() => send(what, call, limitMs)) : send;
};

/** Kubernetes names an object like a DNS subdomain, with at most 253 characters. */
const OBJECT_NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;

/** Accepts "task/name", "tasks/name" or "name". Throws UsageError. */
export const taskName = (word: string | undefined): string => {
  const name = word?.replace(/^(tasks?|tasks?\.scp\.symphony\.foundation)\//, '');
  if (!name) throw new UsageError('Which task? Give task/NAME.');
  if (!OBJECT_NAME.test(name)) throw new UsageError(`${name} is not a task's name.`);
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
  const send = callerFor(settings, config);
  const answer = await send(what, () => call(config.makeApiClient(CustomObjectsApi)));
  return parseAs(schema, answer, 'AnswerMalformed', `The API server's answer is not ${what}`);
};
