/**
 * Keeps the ConfigMap from which enclaves take their collateral (rule A5). It always publishes when
 * the files expire. With a fetcher it also renews them, and adds those of machines that lack theirs.
 */
import { isUtf8 } from 'node:buffer';
import type { Registry } from 'prom-client';
import {
  documentIn,
  expiriesIn,
  isBelowMinimum,
  renewalsOf,
  signedByIntel,
  sourcesOfMachine,
  supersedes,
  type CollateralFetcher,
  type CollateralSource,
  type Expiry,
} from '@scs/proto';
import { errorFields, WOKEN, type Clock, type Logger } from '@scs/runtime';
import type { Cluster } from '../kube/client.ts';
import * as kinds from '../kube/kinds.ts';
import { instrumentsOf } from '../kube/metrics.ts';
import type { ConfigMap } from '../kube/objects.ts';

const NAME = 'scs-collateral';
const HOUR_MS = 3_600_000;
/** The ConfigMap is read this often, and a file that is still missing is asked for again. */
const LOOK_EVERY_MS = HOUR_MS / 6;
/** Intel's files last 30 days, so they are renewed after one. An outage then has 29 days to end. */
const RENEW_WITHIN_MS = 29 * 24 * HOUR_MS;
const RENEWALS_APART_MS = 6 * HOUR_MS;

type Files = ReadonlyMap<string, Uint8Array>;

const filesOf = (map: ConfigMap | undefined): Files =>
  new Map([
    ...Object.entries(map?.data ?? {}).map(([name, text]) => [name, Buffer.from(text)] as const),
    ...Object.entries(map?.binaryData ?? {}).map(([name, base64]) => [name, Buffer.from(base64, 'base64')] as const),
  ]);

/** Divides the files as kubectl does. The API server refuses a later apply that has a key in the other field. */
const contentOf = (files: Files): Pick<ConfigMap, 'data' | 'binaryData'> => {
  const data: Record<string, string> = {};
  const binaryData: Record<string, string> = {};
  for (const [name, content] of files)
    if (isUtf8(content)) data[name] = Buffer.from(content).toString();
    else binaryData[name] = Buffer.from(content).toString('base64');
  return { data, binaryData };
};

/** No attestation has AMD's revocation list, whose keys the policy names instead. */
const isForEnclaves = ({ service, kind }: CollateralSource): boolean => service !== 'amd' || kind !== 'document';

/** Leaves out each file below the policy's evaluation that another file replaces. A guest might choose it otherwise. */
const withoutRefused = (files: Files, minimum: number | undefined, isSigned: (file: Uint8Array) => boolean): Files => {
  const usable = [...files.values()].filter((file) => !isBelowMinimum(file, minimum) && isSigned(file));
  const documents = new Set(usable.map((file) => documentIn(file)?.document));
  return new Map(
    [...files].filter(([, file]) => !(isBelowMinimum(file, minimum) && documents.has(documentIn(file)?.document))),
  );
};

interface CollateralContext {
  readonly cluster: Pick<Cluster, 'get' | 'create' | 'replace'>;
  readonly namespace: string;
  /** The makers' roots that the genesis pins, in PEM. */
  readonly roots: readonly string[];
  /** Undefined where the administrator supplies the files. */
  readonly fetcher: Pick<CollateralFetcher, 'fetch'> | undefined;
  /** Gives `tdx.minimumEvaluation` of the policy in force. */
  readonly minimumEvaluation: () => Promise<number | undefined>;
  readonly registry: Registry;
  readonly clock: Clock;
  readonly log: Logger;
}

export class CollateralKeeper {
  readonly #context: CollateralContext;
  /** The machines whose files are not all in the ConfigMap yet. */
  readonly #lacking = new Set<string>();
  #files: readonly Uint8Array[] = [];
  #minimum: number | undefined;
  #expiries: readonly Expiry[] = [];
  #renewedAt = -Infinity;
  #woken = new AbortController();

  constructor(context: CollateralContext) {
    this.#context = context;
    const help = 'When the latest issue of a document in ConfigMap scs-collateral expires.';
    instrumentsOf(context.registry).gauge('scs_collateral_expiry_timestamp_seconds', help, ['document'], (gauge) => {
      gauge.reset();
      for (const { document, until } of this.#expiries) gauge.set({ document }, until / 1000);
    });
  }

  /** The ConfigMap's files at the last look. */
  get files(): readonly Uint8Array[] {
    return this.#files;
  }

  /** Takes the names of machines that have attested without their collateral. */
  learn(machines: readonly string[]): void {
    if (!this.#context.fetcher || machines.every((machine) => this.#lacking.has(machine))) return;
    for (const machine of machines) this.#lacking.add(machine);
    this.#woken.abort(WOKEN);
  }

  /** Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#context;
    while (!signal.aborted) {
      this.#woken = new AbortController();
      await this.#look(signal).catch((error: unknown) => log.warn(errorFields(error), `${NAME} could not be kept`));
      await clock.sleep(LOOK_EVERY_MS, AbortSignal.any([signal, this.#woken.signal]));
    }
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { fetcher, log, minimumEvaluation } = this.#context;
    const held = filesOf(await this.#read());
    const minimum = await minimumEvaluation();
    const isVoted = minimum !== this.#minimum;
    this.#minimum = minimum;
    this.#note(held);
    if (!fetcher) return;
    const due = [...this.#takeMissing(held), ...this.#takeRenewals(isVoted)];
    const { files, problems } = await fetcher.fetch([...new Map(due.map((one) => [one.file, one])).values()], signal);
    if (problems.length > 0 && !signal.aborted) log.warn({ problems }, 'collateral could not be fetched');
    if (files.size > 0) await this.#store(files, due);
  }

  #note(files: Files): void {
    this.#files = [...files.values()];
    this.#expiries = expiriesIn(this.#files.filter((file) => !isBelowMinimum(file, this.#minimum)));
  }

  #takeMissing(held: Files): readonly CollateralSource[] {
    return [...this.#lacking].flatMap((machine) => {
      const missing = sourcesOfMachine(machine, this.#minimum).filter(
        (source) => isForEnclaves(source) && !(held.has(source.file) && held.has((source.signer ?? source).file)),
      );
      if (missing.length === 0) this.#lacking.delete(machine);
      return missing;
    });
  }

  /** A file below the policy's evaluation is as urgent as a missing one. */
  #takeRenewals(isVoted: boolean): readonly CollateralSource[] {
    const now = this.#context.clock.now();
    const isUrgent = isVoted || this.#files.some((file) => isBelowMinimum(file, this.#minimum));
    const isAging = this.#expiries.some(({ until }) => until - now < RENEW_WITHIN_MS);
    if (!isUrgent && (!isAging || now - this.#renewedAt < RENEWALS_APART_MS)) return [];
    this.#renewedAt = now;
    return renewalsOf(this.#files, this.#minimum);
  }

  /** Reads the ConfigMap again, because an administrator may have changed it during the downloads. */
  async #store(fetched: Files, sources: readonly CollateralSource[]): Promise<void> {
    const { cluster, namespace, roots, log } = this.#context;
    const map = await this.#read();
    const held = filesOf(map);
    const isSigned = signedByIntel(roots, [...held.values(), ...fetched.values()]);
    const improved = new Map([...held, ...this.#improvements(fetched, held, sources, isSigned)]);
    const files = withoutRefused(improved, this.#minimum, isSigned);
    const changed = [...improved.keys()].filter((name) => files.get(name) !== held.get(name));
    if (changed.length === 0) return;
    const empty = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: NAME, namespace } };
    const next = { ...(map ?? empty), ...contentOf(files) };
    await (map ? cluster.replace(next) : cluster.create(next));
    this.#note(files);
    log.info({ files: changed }, 'collateral is renewed');
  }

  /**
   * A mirror that lags or lies must not take a good file away. A forged date would also silence the
   * alert, and outlast each genuine issue. AMD's files are fetched only while they are missing.
   */
  #improvements(
    fetched: Files,
    held: Files,
    sources: readonly CollateralSource[],
    isSigned: (file: Uint8Array) => boolean,
  ): Files {
    const { log } = this.#context;
    const ofAmd = new Set(sources.filter(({ service }) => service === 'amd').map(({ file }) => file));
    const improvements = new Map<string, Uint8Array>();
    for (const [file, content] of fetched) {
      const before = held.get(file);
      if (before && Buffer.compare(content, before) === 0) continue;
      if (!ofAmd.has(file) && !isSigned(content)) log.warn({ file }, "collateral is not signed under Intel's root");
      else if (!before || !isSigned(before) || supersedes(content, before, this.#minimum))
        improvements.set(file, content);
    }
    return improvements;
  }

  #read(): Promise<ConfigMap | undefined> {
    const { cluster, namespace } = this.#context;
    return cluster.get<ConfigMap>({ kind: kinds.ConfigMap, namespace, name: NAME });
  }
}
