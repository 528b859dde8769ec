/**
 * Checks that the API server enforces a Task's submitter (rule N5). The admission policy must
 * reject a Task that names somebody else. A Task that names nobody must get our name or be
 * rejected. The probe repeats dry runs in each listed namespace, and no task is admitted until they
 * pass.
 */
import { API_VERSION, SUBMITTED_BY } from '@scs/protocol/resources';
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import type { Cluster } from '../kube/client.ts';
import { isApiError } from '../kube/errors.ts';
import type { ConditionReason } from './projection/conditions.ts';
import type { TaskObject } from './task-objects.ts';

const FORGED = 'scp-probe:somebody-else';
const REFUSED = Symbol('refused by the policy');
const RECHECK_MS = { refused: 60_000, not: 2_000 } as const;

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
    // Only a signed Task needs a stamp. The API server does not verify the signature.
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
  #why: ConditionReason | undefined = {
    reason: 'AdmissionPolicyUnproven',
    message: 'The masters are still checking that the API server enforces who submits a Task.',
  };

  constructor(cluster: Cluster, namespaces: readonly string[], clock: Clock, logger: Logger) {
    this.#cluster = cluster;
    this.#namespaces = namespaces;
    this.#clock = clock;
    this.#logger = logger;
  }

  /**
   * Returns why no task may be admitted, or undefined if forged submitters are rejected everywhere.
   */
  notAdmitting(): ConditionReason | undefined {
    return this.#why;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const problems = await Promise.all(this.#namespaces.map((namespace) => this.#problem(namespace)));
      const problem = problems.find((p) => p !== undefined);
      const message =
        problem && `${problem} Install the chart with admission.enabled, or its ValidatingAdmissionPolicy.`;
      if (message !== this.#why?.message)
        this.#logger.info(
          { admitting: problem === undefined },
          message ?? 'forged submitters are refused; tasks are admitted',
        );
      this.#why = message === undefined ? undefined : { reason: 'AdmissionPolicyMissing', message };
      await this.#clock.sleep(problem ? RECHECK_MS.not : RECHECK_MS.refused, signal);
    }
  }

  async #problem(namespace: string): Promise<string | undefined> {
    try {
      if ((await this.#nameStored(namespace, { [SUBMITTED_BY]: FORGED })) !== REFUSED)
        return `A Task with a forged ${SUBMITTED_BY} would be accepted in namespace ${namespace}.`;
      return (await this.#nameStored(namespace, {}))
        ? undefined
        : `A Task that names no submitter would be accepted in namespace ${namespace}.`;
    } catch (thrown) {
      const { code, message } = errorFields(thrown);
      return `The admission policy of namespace ${namespace} could not be tried (${code}: ${message.slice(0, 200)}).`;
    }
  }

  /** Returns REFUSED only for a denial by the policy, because an RBAC denial proves nothing. */
  async #nameStored(
    namespace: string,
    annotations: Record<string, string>,
  ): Promise<string | typeof REFUSED | undefined> {
    try {
      const options = { dryRun: true, attempts: 1, timeoutMs: 5_000 };
      const stored = await this.#cluster.create(probeTask(namespace, annotations), options);
      return stored.metadata.annotations?.[SUBMITTED_BY];
    } catch (thrown) {
      if (
        isApiError(thrown, 'Forbidden', 'Invalid') &&
        thrown.message.includes(SUBMITTED_BY) &&
        thrown.message.includes('denied request')
      )
        return REFUSED;
      throw thrown;
    }
  }
}
