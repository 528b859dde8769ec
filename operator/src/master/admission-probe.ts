/**
 * Checks that the API server enforces a Task's submitter (rule N5). The admission policy must
 * reject a Task that names somebody else. A Task that names nobody must get our name or be
 * rejected. The probe repeats dry runs in each listed namespace, and admits no task of that
 * namespace until they pass.
 */
import { API_VERSION, SUBMITTED_BY } from '@scs/protocol/resources';
import { errorFields, monotonic, type Clock, type Logger } from '@scs/runtime';
import type { Cluster } from '../kube/client.ts';
import { isApiError } from '../kube/errors.ts';
import type { ConditionReason } from './projection/conditions.ts';
import type { TaskObject } from './task-objects.ts';

const FORGED_SUBMITTER = 'scp-probe:somebody-else';
const REFUSED = Symbol('refused by the policy');
const RECHECK_MS = { passing: 60_000, failing: 2_000 } as const;
/** A new policy takes some seconds to come into force, and longer with a new CRD. */
const STARTING_MS = 20_000;
const UNPROVEN: ConditionReason = {
  reason: 'AdmissionPolicyUnproven',
  message: 'The masters are still checking that the API server enforces who submits a Task.',
};

const policyMissing = (task: string, namespace: string): ConditionReason => ({
  reason: 'AdmissionPolicyMissing',
  message: `${task} would be accepted in namespace ${namespace}. Install the chart with admission.enabled, or its ValidatingAdmissionPolicy.`,
});

/** The API server has these words for the denials of admission policies and of webhooks. */
const isDenial = (thrown: unknown): boolean => isApiError(thrown) && /denied (the )?request/.test(thrown.message);

const isDenialOfSubmitter = (thrown: unknown): boolean =>
  isApiError(thrown, 'Forbidden', 'Invalid') &&
  thrown.message.includes(SUBMITTED_BY) &&
  thrown.message.includes('denied request');

const probeFailure = (thrown: unknown, namespace: string): ConditionReason => {
  const apiMessage = errorFields(thrown).message;
  if (isDenial(thrown))
    return {
      reason: 'AdmissionProbeRefused',
      message: `A policy of namespace ${namespace} refuses the masters' dry run, so they admit no Task there. Exempt the Task scs-admission-probe from it. The API server said: ${apiMessage}`,
    };
  return {
    reason: 'NamespaceUnavailable',
    message: `The masters can't use namespace ${namespace}, so they admit no Task there. Ask the group's operator to run kubectl symphony doctor. The API server said: ${apiMessage}`,
  };
};

const probeTask = (namespace: string, annotations: Record<string, string>): TaskObject => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'scs-admission-probe', namespace, annotations },
  spec: {
    class: 'query',
    submitter: `0x${'0'.repeat(64)}`,
    usage: 'analytics',
    query: { domain: 'global', where: [], count: 'subjects' },
    privacy: { epsilon: '0.1', minimumResultCardinality: 1 },
    coordination: { quorum: 1 },
    maxFee: '0',
    resultKey: '0'.repeat(64),
    deadlineSeconds: 10,
    // Only a signed Task must name its submitter. The API server does not verify the signature.
    authorization: {
      publicKey: '0'.repeat(64),
      nonce: '0'.repeat(32),
      expiry: '1970-01-01T00:00:00Z',
      signature: '0'.repeat(128),
    },
  },
});

export class AdmissionProbe {
  readonly #cluster: Cluster;
  readonly #namespaces: readonly string[];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #startedAt: number;
  readonly #problems: Map<string, ConditionReason>;

  constructor(cluster: Cluster, namespaces: readonly string[], clock: Clock, logger: Logger) {
    this.#cluster = cluster;
    this.#namespaces = namespaces;
    this.#clock = clock;
    this.#logger = logger;
    this.#startedAt = monotonic(clock);
    this.#problems = new Map(namespaces.map((namespace) => [namespace, UNPROVEN]));
  }

  /** Has an entry for each listed namespace whose Tasks may not be admitted. */
  problems(): ReadonlyMap<string, ConditionReason> {
    return this.#problems;
  }

  /** A master waits briefly for every namespace, so that a Task works right after an install. */
  hasStarted(): boolean {
    return this.#problems.size === 0 || monotonic(this.#clock) - this.#startedAt >= STARTING_MS;
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#namespaces.map((namespace) => this.#keepProbing(namespace, signal)));
  }

  async #keepProbing(namespace: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const problem = await this.#probe(namespace).catch((thrown: unknown) => probeFailure(thrown, namespace));
      if (problem?.reason !== this.#problems.get(namespace)?.reason) {
        if (problem) this.#logger.warn({ namespace, code: problem.reason }, problem.message);
        else this.#logger.info({ namespace }, 'forged submitters are refused; tasks are admitted');
      }
      if (problem) this.#problems.set(namespace, problem);
      else this.#problems.delete(namespace);
      await this.#clock.sleep(problem ? RECHECK_MS.failing : RECHECK_MS.passing, signal);
    }
  }

  async #probe(namespace: string): Promise<ConditionReason | undefined> {
    const forged = await this.#dryRunSubmitter(namespace, { [SUBMITTED_BY]: FORGED_SUBMITTER });
    if (forged !== REFUSED) return policyMissing(`A Task with a forged ${SUBMITTED_BY}`, namespace);
    // A Task without the annotation must get our name or be refused. Any refusal will do, even that
    // of a full quota, because the masters' own rules reject an empty name too.
    const nameOrRefusal = await this.#dryRunSubmitter(namespace, {}).catch((thrown: unknown) => {
      if (isApiError(thrown, 'Forbidden') || isDenial(thrown)) return REFUSED;
      throw thrown;
    });
    return nameOrRefusal ? undefined : policyMissing('A Task that names no submitter', namespace);
  }

  /**
   * Creates a Task as a dry run, and returns the submitter that the API server would store. Returns
   * REFUSED only for a denial by the policy, because an RBAC denial proves nothing.
   */
  async #dryRunSubmitter(
    namespace: string,
    annotations: Record<string, string>,
  ): Promise<string | typeof REFUSED | undefined> {
    try {
      const options = { dryRun: true, attempts: 1, timeoutMs: 5_000 };
      const stored = await this.#cluster.create(probeTask(namespace, annotations), options);
      return stored.metadata.annotations?.[SUBMITTED_BY];
    } catch (thrown) {
      if (isDenialOfSubmitter(thrown)) return REFUSED;
      throw thrown;
    }
  }
}
