/** Opens the store of a starting Vault, and builds the services that its servers and loops use. */
import { dirname } from 'node:path';
import { createMasters, PolicyCache } from '@scs/proto';
import { errorCode, logIfSlow, sleep, type Logger } from '@scs/runtime';
import { readAgentKey, readManifest, type VaultConfig } from './config.ts';
import { backupStorageOf, bucketOf } from './external-storage.ts';
import type { VaultProbes } from './health.ts';
import type { SourceLocations } from './import/readers/reader.ts';
import { SourceLoader } from './loading.ts';
import { Maintenance } from './maintenance.ts';
import { Catalogues } from './masters/catalogues.ts';
import { vaultReading } from './masters/certified.ts';
import { openVault, type OpenVault } from './open-vault.ts';
import { AcceptedTerms } from './permissions/accepted-terms.ts';
import { Approvals } from './permissions/approvals.ts';
import { DeclaredAccess } from './permissions/declared-access.ts';
import { LiveManifest } from './permissions/live-manifest.ts';
import { RuleNotes } from './permissions/rule-notes.ts';
import type { ProcessState } from './process-state.ts';
import { ReceiptFolders } from './receipts/folders.ts';
import { Receipts, type ReceiptsOptions } from './receipts/receipts.ts';
import type { VaultStore } from './store/vault-store.ts';
import { ReplyDelay } from './tasks/reply-timing.ts';
import { UseLog } from './uses/use-log.ts';

export interface ServingProcess {
  readonly config: VaultConfig;
  readonly log: Logger;
  readonly state: ProcessState;
  readonly probes: VaultProbes;
  /** Closes everything that was started, in reverse order. */
  readonly cleanup: AsyncDisposableStack;
}
type TaskServices = Awaited<ReturnType<typeof taskServices>>;
export interface Services extends OpenVault, TaskServices {
  readonly maintenance: Maintenance;
  readonly uses: UseLog;
  readonly sources: SourceLoader;
  readonly receipts: Receipts | undefined;
  readonly folders: ReceiptFolders | undefined;
}

const now = (): number => Date.now();

/**
 * How long a changed manifest waits for `sealRules`, which encrypts each submitter's rule to that
 * submitter's key, for the Vault's published offer. The wait gets a changed rule into the next
 * offer, unless the masters are slow to supply the key.
 */
const SEALING_MS = 500;
/** A copy from a database or table gets a quarter of DuckDB's memory, but at least this much. */
const MIN_COPY_MEMORY_BYTES = 192 * 1024 ** 2;

/** Enters each service into `state` as soon as it exists, so that the probes can report on it. */
export const openServices = async ({ config, log, state, probes, cleanup }: ServingProcess): Promise<Services> => {
  const { environment: env, manifest } = config;
  const vault = await openVault(config, log, {
    onBroken: () => state.broken.abort(),
    onDuration: (step, ms) => {
      probes.timeStep(step, ms);
      logIfSlow(log, step, ms);
    },
    onRead: (what, ms) => logIfSlow(log, `read ${what}`, ms),
  });
  const { store, keeper, spareKeys } = vault;
  state.store = store;
  cleanup.defer(() => store.close());

  const place = backupStorageOf(config);
  const maintenance = new Maintenance({
    store,
    keeper,
    spareKeys,
    place,
    manifest,
    log,
    now,
    onDone: probes.countTask,
  });
  state.maintenance = maintenance;

  const { context, notes, sealRules } = await taskServices(config, store, log, cleanup);
  state.catalogues = context.catalogues;
  state.terms = context.terms;
  state.approvals = context.approvals;
  state.access = context.access;
  const uses = new UseLog(context);
  state.uses = uses;

  const places = sourceLocations(config);
  // Sources come from the mounted file, because their passwords arrive in the same way.
  const sources = new SourceLoader({
    ...context,
    places,
    signal: state.ending,
    sources: () => readManifest(env).sources,
  });
  state.sources = sources;
  const { receipts, folders } = receiptServices(context, env.SCS_RECEIPTS, places);
  return { ...vault, context, notes, sealRules, maintenance, uses, sources, receipts, folders };
};

/** Connects to the masters, and builds what decides whether a task may run here. */
const taskServices = async (config: VaultConfig, store: VaultStore, log: Logger, cleanup: AsyncDisposableStack) => {
  const { environment: env, genesis, genesisDigest, manifest, tls } = config;
  const masters = createMasters({
    addresses: env.SCS_MASTERS,
    tls,
    genesis,
    genesisDigest,
    reading: vaultReading(store.vault),
    onFault: (master, code) => log.warn({ master, code }, 'a master did not serve'),
  });
  cleanup.defer(() => masters.close());
  const policies = new PolicyCache(genesis, masters);
  const installedImage = env.SCS_INSTALLED_IMAGE;
  const terms = await AcceptedTerms.open({
    store,
    masters,
    genesis,
    genesisDigest,
    manifest,
    policies,
    installedImage,
  });
  const catalogues = new Catalogues(genesis, masters, store.learn.bind(store), terms);
  const pace = new ReplyDelay({ now: () => performance.now(), sleep });
  const approvals = await Approvals.open(store, manifest, now);
  const access = new DeclaredAccess({ store, masters, manifest, approvals, catalogues });
  const enforcement: LiveManifest = new LiveManifest({
    manifest,
    vault: store.vault,
    genesisDigest,
    mountedSpec: () => readManifest(env),
    agentKey: () => readAgentKey(env),
    apply: async () => {
      await access.apply();
      await Promise.race([sealRules(), sleep(SEALING_MS)]);
    },
    onEnforced: () => approvals.onDecision?.(),
    log,
    now: () => performance.now(),
  });
  const context = {
    store,
    enforcement,
    masters,
    genesis,
    genesisDigest,
    manifest,
    catalogues,
    policies,
    terms,
    pace,
    mostPods: env.SCS_MOST_PODS,
    approvals,
    access,
    log,
    now,
  };
  const notes = new RuleNotes(context);
  const sealRules = (): Promise<void> =>
    notes.refresh().catch((error: unknown) => log.warn({ code: errorCode(error) }, 'a rule is not sealed yet'));
  return { context, notes, sealRules };
};

const sourceLocations = (config: VaultConfig): SourceLocations => ({
  folder: config.environment.SCS_IMPORT,
  bucket: (at) => bucketOf(config, at),
  extensions: dirname(config.environment.SCS_HTTPFS),
  secrets: config.environment.SCS_SOURCE_SECRETS,
  copyMemoryBytes: Math.max(MIN_COPY_MEMORY_BYTES, config.memoryLimitBytes / 4),
});

/**
 * Builds the services that read uploaded receipts and folders of them, if the manifest asks for
 * those.
 */
const receiptServices = (
  context: Omit<ReceiptsOptions, 'digestKeyFile'>,
  secretFolder: string | undefined,
  places: SourceLocations,
): { readonly receipts?: Receipts; readonly folders?: ReceiptFolders } => {
  const { store, log, manifest } = context;
  const { receipts: spec, enterprise } = manifest;
  if (!spec) return {};
  const digestKeyFile = secretFolder && `${secretFolder}/key`;
  const receipts = new Receipts({ ...context, digestKeyFile });
  if (spec.folders.length === 0) return { receipts };
  return { receipts, folders: new ReceiptFolders({ store, receipts, spec, enterprise, places, log }) };
};
