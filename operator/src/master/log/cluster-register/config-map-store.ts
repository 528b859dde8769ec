/**
 * Keeps the register of a group without a chain in a ConfigMap, which the masters' chart creates
 * for each generation of masters (rule N2). Each master has one key in it, its slot. An admission
 * policy lets a master write only its own slot, and move itself to the end of the list `writers`.
 * The log could fork without that policy, so this store regularly probes that it is enforced.
 */
import { MASTERS } from '@scs/protocol/core';
import { monotonic, type Clock } from '@scs/runtime';
import type { Cluster } from '../../../kube/client.ts';
import { isApiError } from '../../../kube/errors.ts';
import { ConfigMap as ConfigMapKind } from '../../../kube/kinds.ts';
import type { ConfigMap } from '../../../kube/objects.ts';
import type { SlotStore, StoredSlots } from './cluster-register.ts';
import { RegisterRefused, RegisterUnguarded } from './diagnosis.ts';
import { slotKey, withSlot, type Slots } from './slots.ts';

export interface ConfigMapStoreOptions {
  readonly cluster: Pick<Cluster, 'get' | 'replace'>;
  readonly namespace: string;
  readonly generation: bigint;
  readonly index: number;
  readonly clock: Clock;
}

const POLICY = 'scs-register';
const PROBE_EVERY_MS = 60_000;
/** The log repeats a failed call by itself. */
const ONCE = { attempts: 1, timeoutMs: 8_000 } as const;

const throwAsRefusal = (thrown: unknown): never => {
  if (!isApiError(thrown, 'Forbidden', 'Invalid', 'BadRequest')) throw thrown;
  throw new RegisterRefused(`The API server refuses this master's writes to the register: ${thrown.message}.`);
};

export class ConfigMapStore implements SlotStore {
  readonly #options: ConfigMapStoreOptions;
  /** The time of the last probe that found the policy enforced. */
  #guardedAt = -Infinity;

  constructor(options: ConfigMapStoreOptions) {
    this.#options = options;
  }

  /** Throws ApiError, RegisterRefused and RegisterUnguarded. */
  async read(): Promise<StoredSlots> {
    const { cluster, namespace, generation, clock } = this.#options;
    const name = `scs-register-${generation}`;
    const configMap = await cluster.get<ConfigMap>({ kind: ConfigMapKind, namespace, name }, ONCE);
    if (!configMap) throw new Error(`the ConfigMap ${namespace}/${name} is missing`);
    if (monotonic(clock) - this.#guardedAt >= PROBE_EVERY_MS) await this.#probe(configMap);
    return { slots: configMap.data ?? {}, replace: (slots) => this.#replace(configMap, slots) };
  }

  async #replace(configMap: ConfigMap, data: Slots): Promise<boolean> {
    try {
      await this.#options.cluster.replace({ ...configMap, data }, ONCE);
      return true;
    } catch (thrown) {
      if (isApiError(thrown, 'Conflict')) return false;
      this.#guardedAt = -Infinity; // The next reading finds the cause.
      throw thrown;
    }
  }

  /**
   * Tries three writes as dry runs. The legal write must pass. The policy must deny the other two:
   * a write to another master's slot, and a write that does not list this master last in `writers`.
   */
  async #probe(configMap: ConfigMap): Promise<void> {
    const { index, clock } = this.#options;
    const other = (index + 1) % MASTERS;
    // The text is random. A faulty master that guessed it could put it into its own slot, and the
    // write to that slot would then change nothing and be legal.
    const text = crypto.randomUUID();
    const legal = withSlot(configMap.data ?? {}, index, text);
    await Promise.all([
      this.#dryRun(configMap, legal).catch(throwAsRefusal),
      this.#requireDenial(configMap, { ...legal, [slotKey(other)]: text }),
      this.#requireDenial(configMap, { ...legal, writers: `${index}${other}` }),
    ]);
    this.#guardedAt = monotonic(clock);
  }

  #dryRun(configMap: ConfigMap, data: Slots): Promise<ConfigMap> {
    return this.#options.cluster.replace({ ...configMap, data }, { ...ONCE, dryRun: true });
  }

  /** Only a denial by the policy proves anything, so a conflict fails this reading too. */
  async #requireDenial(configMap: ConfigMap, data: Slots): Promise<void> {
    try {
      await this.#dryRun(configMap, data);
    } catch (thrown) {
      if (isApiError(thrown, 'Forbidden') && thrown.message.includes(`ValidatingAdmissionPolicy '${POLICY}'`)) return;
      throwAsRefusal(thrown);
    }
    throw new RegisterUnguarded(
      `The API server does not enforce the admission policy ${POLICY}, so this master signs nothing.`,
    );
  }
}
