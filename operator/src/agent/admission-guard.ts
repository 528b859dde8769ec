/**
 * Creates an enclave's pod only if a dry run shows that the cluster admits it unharmed. It
 * remembers what was refused, so that the Vaults' status can say why no enclave starts.
 */
import type { Slice } from '@scs/protocol/resources';
import type { Cluster } from '../kube/client.ts';
import { isApiError, REFUSALS } from '../kube/errors.ts';
import type { KubeObject, Pod } from '../kube/objects.ts';
import { harmfulChange } from './pod-changes.ts';
import { isReady, startFailure, type Diagnosis } from './pod-diagnosis.ts';
import { isHelper } from './slices/helper-pods.ts';
import { isEnclaveOf, vaultOfEnclave } from './slices/slice-objects.ts';

export class NotAdmitted extends Error {
  readonly diagnosis: Diagnosis;
  constructor(diagnosis: Diagnosis) {
    super(diagnosis.message);
    this.diagnosis = diagnosis;
  }
}

/** A `catch` handler that returns a refusal's diagnosis, and throws everything else again. */
export const whyNotAdmitted = (thrown: unknown): Diagnosis => {
  if (thrown instanceof NotAdmitted) return thrown.diagnosis;
  throw thrown;
};

export interface EnclaveTrouble extends Diagnosis {
  /** Whether the Vault can serve no Task meanwhile. */
  readonly stopsTasks: boolean;
}

interface GuardContext {
  readonly cluster: Pick<Cluster, 'create' | 'apply'>;
  readonly simulated: boolean;
  readonly pods: () => readonly Pod[];
  readonly now: () => number;
  /** Called when a refusal begins or changes its reason. */
  readonly onRefusal: (diagnosis: Diagnosis) => void;
}
interface Refused {
  readonly object: KubeObject;
  readonly diagnosis: Diagnosis;
  /** When a caller last asked for the object and was refused. */
  readonly wantedAt: number;
  /** When the object was last tried, by a caller or by `#recheck`. */
  readonly triedAt: number;
}
const RECHECK_MS = 15_000;
/** A pool or a slice that still needs its pod asks again within a minute. */
const WANTED_FOR_MS = 90_000;

const refusalOf = ({ kind, metadata }: KubeObject, thrown: unknown): Diagnosis => {
  if (!isApiError(thrown, ...REFUSALS)) throw thrown;
  // Drop the object's name. Each attempt has another, which would cause a new status and event.
  const apiMessage = thrown.message.replace(` "${metadata.name}" is`, ' are').replace(/[.]$/, '').slice(0, 800);
  return {
    reason: 'ObjectRefused',
    message: `Kubernetes refuses a ${kind}: ${apiMessage}. Meet that rule with the chart's values, or have it changed. The agent tries again by itself.`,
  };
};

export class AdmissionGuard {
  readonly #context: GuardContext;
  /** The latest refusal for each Vault, and under undefined for the aggregators. */
  readonly #refused = new Map<string | undefined, Refused>();
  constructor(context: GuardContext) {
    this.#context = context;
  }

  /** Creates an enclave's pod. Throws NotAdmitted. */
  readonly create: Cluster['create'] = async (pod, options) => {
    // Helper pods only speed a slice up, so their refusal is no trouble of the Vault.
    const refuse = (diagnosis: Diagnosis): never => {
      if (!isHelper(pod)) this.#remember(vaultOfEnclave(pod), pod, diagnosis);
      throw new NotAdmitted(diagnosis);
    };
    const foreseen = await this.dryRun(pod, options?.signal);
    if (foreseen) refuse(foreseen);
    const made = await this.#context.cluster.create(pod, options).catch((thrown) => refuse(refusalOf(pod, thrown)));
    if (!isHelper(pod)) this.#refused.delete(vaultOfEnclave(pod));
    return made;
  };

  /** Applies a Slice. Throws NotAdmitted. */
  readonly apply: Cluster['apply'] = (slice, options) =>
    this.#context.cluster.apply(slice, options).catch((thrown: unknown) => {
      const diagnosis = refusalOf(slice, thrown);
      this.#remember((slice as KubeObject as Slice).spec.vault, slice, diagnosis);
      throw new NotAdmitted(diagnosis);
    });

  /** Returns why the cluster would refuse or harm the object. */
  async dryRun(object: KubeObject, signal?: AbortSignal): Promise<Diagnosis | undefined> {
    try {
      const admitted = await this.#context.cluster.create(object, { dryRun: true, ...(signal && { signal }) });
      return object.kind === 'Pod' ? this.harmTo(object, admitted) : undefined;
    } catch (thrown) {
      return isApiError(thrown, 'AlreadyExists') ? undefined : refusalOf(object, thrown);
    }
  }

  harmTo(wanted: Pod, admittedPod: Pod): Diagnosis | undefined {
    return harmfulChange(wanted, admittedPod, !this.#context.simulated && wanted.spec?.runtimeClassName !== undefined);
  }

  /** Returns why the Vault's enclaves, or else the enterprise's aggregators, don't start. */
  async troubleOf(vault: string, signal: AbortSignal): Promise<EnclaveTrouble | undefined> {
    const vaultTrouble = await this.#troubleOf(vault, signal);
    if (vaultTrouble) return vaultTrouble;
    const aggregatorTrouble = await this.#troubleOf(undefined, signal);
    return (
      aggregatorTrouble && {
        ...aggregatorTrouble,
        message: `An aggregator can't start. ${aggregatorTrouble.message}`,
        stopsTasks: false,
      }
    );
  }

  async #troubleOf(vault: string | undefined, signal: AbortSignal): Promise<EnclaveTrouble | undefined> {
    const pods = this.#context.pods().filter((pod) => isEnclaveOf(pod, vault) && !isHelper(pod));
    const isServed = pods.some((pod) => isReady(pod) && !pod.metadata.deletionTimestamp);
    await this.#recheck(vault, isServed, signal);
    const refused = this.#refused.get(vault);
    const diagnosis = refused?.diagnosis ?? pods.map(startFailure).find(Boolean);
    return diagnosis && { ...diagnosis, stopsTasks: !isServed || refused?.object.kind === 'Slice' };
  }

  /** Repeats a refused object's dry run, so that a repair shows even if no Task asks for a pod. */
  async #recheck(vault: string | undefined, isServed: boolean, signal: AbortSignal): Promise<void> {
    const refused = this.#refused.get(vault);
    const now = this.#context.now();
    if (!refused || now - refused.triedAt < RECHECK_MS) return;
    // A quota that kept a pool from growing is no trouble once the burst is over.
    const isUnneeded = isServed && refused.object.kind === 'Pod' && now - refused.wantedAt > WANTED_FOR_MS;
    const diagnosis = isUnneeded ? undefined : await this.dryRun(refused.object, signal);
    if (this.#refused.get(vault) !== refused) return;
    if (diagnosis) this.#refused.set(vault, { ...refused, diagnosis, triedAt: now });
    else this.#refused.delete(vault);
  }

  #remember(vault: string | undefined, object: KubeObject, diagnosis: Diagnosis): void {
    const isNews = this.#refused.get(vault)?.diagnosis.reason !== diagnosis.reason;
    const now = this.#context.now();
    this.#refused.set(vault, { object, diagnosis, wantedAt: now, triedAt: now });
    if (isNews) this.#context.onRefusal(diagnosis);
  }
}
