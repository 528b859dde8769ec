/**
 * The Vault's serving process. It starts the health server, store, admin socket, gRPC service and
 * task follower, and stops them in reverse order.
 */
import { dirname } from 'node:path';
import { aborted } from 'node:util';
import { pino } from 'pino';
import { authoritiesFor, createMasters, enterpriseIdentity, PolicyCache } from '@scs/proto';
import { errorCode, logIfSlow, parseHostPort, sleep, type Logger } from '@scs/runtime';
import { acceptedVersion, Catalogues } from './masters/catalogues.ts';
import { activationRefusal } from './activation/activation-check.ts';
import { activationCommands } from './activation/commands.ts';
import { socketPath, startAdmin } from './admin/socket.ts';
import { removeAbandonedUploads } from './admin/uploads.ts';
import { ConfigError, readAgentKey, readManifest, type VaultConfig } from './config.ts';
import { vaultReading } from './masters/certified.ts';
import { TaskFollower } from './tasks/follower.ts';
import { startHealth } from './health.ts';
import type { SourceLocations } from './import/readers/reader.ts';
import { LiveManifest } from './permissions/live-manifest.ts';
import { Liveness } from './liveness.ts';
import { hasImports, SourceLoader } from './loading.ts';
import { openVault } from './open-vault.ts';
import { Approvals } from './permissions/approvals.ts';
import { DeclaredAccess } from './permissions/declared-access.ts';
import { RuleNotes } from './permissions/rule-notes.ts';
import { ReplyDelay } from './tasks/reply-timing.ts';
import { backupStorageOf, bucketOf, segmentBucketOf } from './external-storage.ts';
import { Dividends } from './dividends/dividends.ts';
import { ReceiptFolders } from './receipts/folders.ts';
import { Receipts, type ReceiptsOptions } from './receipts/receipts.ts';
import { startRights } from './rights/server.ts';
import { sponsorClient } from './rights/sponsor-client.ts';
import { startServer, type VaultHealthStatus } from './grpc-server.ts';
import { IMPORTING, missingRecords, SERVING, readinessOf, STOPPING, summaryOf } from './readiness.ts';
import { Maintenance } from './maintenance.ts';
import { StoreError } from './store/database/database.ts';
import type { VaultStore } from './store/vault-store.ts';
import { UseLog } from './uses/use-log.ts';
import { tablesReport } from './tasks/supply.ts';

const now = (): number => Date.now();

const MANIFEST_POLL_MS = 2_000;
const RULE_NOTES_MS = 2_000;
/**
 * How long a changed manifest waits for its rules to be sealed. A changed rule thus goes into the
 * next offer, unless the masters are slow to name its key.
 */
const SEALING_MS = 500;
const PARSE_BATCH_MS = 15_000;
const PICTURES_MS = 10 * 60_000;
const DIVIDENDS_MS = 60_000;
/** An object is removed at most this long after its segment, while the bucket answers. */
const BUCKET_SWEEP_MS = 5 * 60_000;
const SOURCES_POLL_MS = 2_000;
const RECORDS_POLL_MS = 500;
const MAINTENANCE_MS = 60_000;
const COMPACTION_MS = 30_000;
const CATALOGUE_MS = 60_000;
const READINESS_POLL_MS = 10_000;
/**
 * How long a stop waits for the loops. Calls to unreachable masters may outlast the pod's grace
 * period. They are all safe to abandon and repeat.
 */
const STOP_GRACE_MS = 3_000;

const checkedAuthorities = ({ genesis, tls, manifest }: VaultConfig): ReturnType<typeof authoritiesFor> => {
  const authorities = authoritiesFor(genesis, tls);
  if (authorities.has(enterpriseIdentity(manifest.enterprise))) return authorities;
  throw new ConfigError(
    'SCS_VAULT_SPEC: the enterprise is neither in the genesis nor the one whose certificate is in Secret scs-tls',
  );
};

/**
 * Serves until `signal` aborts. Throws ConfigError and StoreError when it can't start.
 *
 * 1. Serve the probes. They read variables that the later steps fill in.
 * 2. Open the store, and build the services on it.
 * 3. Listen on the admin socket, for gRPC, and for subjects.
 * 4. Load the catalogue and the first records.
 * 5. Follow tasks, and run the background loops.
 */
export const serve = async (given: VaultConfig, signal: AbortSignal): Promise<void> => {
  const { environment: env, manifest, tls } = given;
  const log = pino({ level: env.SCS_LOG_LEVEL, base: { vault: env.SCS_VAULT } });
  const config = {
    ...given,
    onWait: (service: string) => log.warn({ service }, 'the service wants to be asked less often; waiting'),
  };
  const authorities = checkedAuthorities(given);
  let readiness: VaultHealthStatus = { ready: false, reason: 'Opening', message: "the Vault's file is being opened" };
  let sources: SourceLoader | undefined;
  let catalogues: Catalogues | undefined;
  const tables = manifest.domains.map(({ name }) => name);
  let hasServed = false;
  let missing: VaultHealthStatus | undefined;
  const broken = new AbortController();
  const ending = AbortSignal.any([signal, broken.signal]);
  let maintenance: Maintenance | undefined;
  let access: DeclaredAccess | undefined;
  const health = (): VaultHealthStatus => {
    if (ending.aborted) return STOPPING;
    if (readiness !== SERVING) return readiness;
    const ofSources = sources?.problem ?? (hasServed ? undefined : IMPORTING);
    const problems = [missing, catalogues?.problemWith(tables), ofSources, maintenance?.failure, access?.problem];
    return { ...summaryOf(problems), ready: hasServed };
  };
  let follower: TaskFollower | undefined;
  let serving: VaultStore | undefined;
  let approvals: Approvals | undefined;
  let uses: UseLog | undefined;
  const liveness = new Liveness({
    now,
    loopsAt: () => follower?.progressAt ?? Date.now(),
    turn: () => serving?.database.currentWrite,
  });
  const probes = await startHealth({
    ...parseHostPort(env.SCS_HEALTH_LISTEN),
    health,
    isAlive: () => liveness.isAlive(),
    sources: () => sources?.report?.sources ?? [],
    waitingRequests: () => approvals?.waiting ?? 0,
    suspendedSubmitters: () => serving?.suspensions.submitters.length ?? 0,
    isChangeWaiting: () => catalogues?.waiting !== undefined,
    logDifferences: () => uses?.differences ?? 0,
  });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => probes.close());
  const { store, keeper, spareKeys, lastRestore } = await openVault(config, log, {
    onBroken: () => broken.abort(),
    onDuration: (step, ms) => {
      probes.timeStep(step, ms);
      logIfSlow(log, step, ms);
    },
    onRead: (what, ms) => logIfSlow(log, `read ${what}`, ms),
  });
  serving = store;
  cleanup.defer(() => store.close());
  const place = backupStorageOf(config);
  maintenance = new Maintenance({ store, keeper, spareKeys, place, manifest, log, now, onDone: probes.countTask });
  const { context, notes, sealRules } = await taskServices(config, store, log, cleanup);
  const { policies, enforcement } = context;
  ({ catalogues, approvals, access } = context);
  uses = new UseLog(context);
  const places = sourceLocations(config);
  // Sources come from the mounted file, because their passwords arrive in the same way.
  sources = new SourceLoader({ ...context, places, signal: ending, sources: () => readManifest(env).sources });
  const { receipts, folders } = receiptServices(context, env.SCS_RECEIPTS, places);
  const refusal = () => activationRefusal({ ...context, sources });
  const activation = activationCommands({ store, manifest, keyFolder: env.SCS_ACTIVATION, refusal, log, now });
  const services = { ...context, upkeep: maintenance, activation, folders, sources, uses };
  const admin = await startAdmin({ ...services, tables: () => tablesReport(context) }, socketPath(env.SCS_DATA), log);
  cleanup.defer(() => admin.close());
  const bucket = segmentBucketOf(config, store, log);
  const server = await startServer({
    ...context,
    bucket,
    desk: receipts?.desk,
    listen: env.SCS_LISTEN,
    tls,
    authorities,
    health,
    lacksRecords: () => !hasServed,
    backups: () => ({
      lastBackupTime: maintenance.lastBackupTime,
      lastRestore: lastRestore ? JSON.stringify(lastRestore) : '',
    }),
    sources: () => sources.report,
    rules: () => notes.report,
    wrappingKeyId: () => keeper.wrappingKeyId,
    onCall: probes.countCall,
  });
  cleanup.defer(() => server.close());
  const dividends = new Dividends(context);
  if (manifest.rights) {
    const rights = await startRights({
      ...context,
      dividends,
      receipts,
      consentsRefusal: () => sources.refusal(),
      onRefusal: probes.countRightsRefusal,
      ...rightsSettings(config, log),
    });
    cleanup.defer(() => rights.close());
  }
  const every = repeater(log, ending);
  // While the masters are unreachable, the known versions apply.
  const learn = () => catalogues.learnInForce().then(() => policies.learnInForce());
  const learning = every(CATALOGUE_MS, learn, 'the catalogue or the policy in force is not known');
  missing = await missingRecords(store);
  hasServed = missing !== undefined || (await hasImports(store));
  readiness = SERVING;
  const loaded = Promise.withResolvers<void>();
  const loading = every(SOURCES_POLL_MS, () => readDueSources(sources, log, loaded.resolve));
  // Without any records, the Vault's answers would be useless.
  if (!hasServed) await Promise.race([loaded.promise, loading]);
  hasServed = true;
  if (ending.aborted) return;
  log.info({ port: server.port }, 'serving');
  follower = new TaskFollower({ ...context, uses, sources, signatureClock: now, onDone: probes.countTask });
  const loops = Promise.all([
    every(READINESS_POLL_MS, async () => (readiness = await readinessOf(store))),
    follower.run(ending),
    every(
      READINESS_POLL_MS,
      () => awaitRecords(store, (found) => (missing = found), ending),
      'missing imports are not known',
    ),
    // Lost imports should not wait for their sources' schedules.
    missing && sources.readAll(() => undefined).catch(logUnfollowed(log)),
    every(MAINTENANCE_MS, () => maintenance.runDueJobs()),
    every(MAINTENANCE_MS, () => removeAbandonedUploads(store.folders.incoming, now())),
    every(MAINTENANCE_MS, () => maintenance.keepAttachments()),
    every(COMPACTION_MS, () => maintenance.compact()),
    every(MANIFEST_POLL_MS, () => enforcement.followFile()),
    every(MANIFEST_POLL_MS, async () => enforcement.refusal ?? access.retry(), 'an approval is not journaled yet'),
    every(RULE_NOTES_MS, sealRules),
    uses.run(ending),
    // Dividends wait while imports are missing, because shares follow from the records.
    every(DIVIDENDS_MS, async () => missing ?? dividends.runOnce(), 'dividends are not done; trying again'),
    bucket && every(BUCKET_SWEEP_MS, () => bucket.sweep()),
    receipts && every(PARSE_BATCH_MS, () => receipts.sendDueBatches(), 'parse tasks are not logged; trying again'),
    receipts && every(PICTURES_MS, () => receipts.expirePictures(), 'old pictures are not deleted; trying again'),
    folders?.run(ending),
    learning,
    loading,
  ]);
  await Promise.race([loops, aborted(ending, ending).then(() => sleep(STOP_GRACE_MS))]);
  if (broken.signal.aborted) throw new StoreError('StoreBroken', "the Vault's file must be opened again", undefined);
};

/** Shows that imports are missing, and returns once none is. */
const awaitRecords = async (
  store: VaultStore,
  show: (missing: VaultHealthStatus | undefined) => void,
  signal: AbortSignal,
): Promise<void> => {
  while (!signal.aborted) {
    const missing = await missingRecords(store);
    show(missing);
    if (!missing) return;
    await sleep(RECORDS_POLL_MS, signal);
  }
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
  const catalogues = new Catalogues(genesis, masters, store.learn.bind(store), acceptedVersion(genesis, manifest));
  const policies = new PolicyCache(genesis, masters);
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
    pace,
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

const rightsSettings = ({ environment: env, tls }: VaultConfig, log: Logger) => ({
  ...parseHostPort(env.SCS_RIGHTS_LISTEN),
  certificate: env.SCS_RIGHTS_TLS,
  client: env.SCS_RIGHTS_CLIENT,
  page: env.SCS_RIGHTS_PAGE,
  sponsor: env.SCS_SPONSOR === undefined ? undefined : sponsorClient(env.SCS_SPONSOR, tls, log),
});

const sourceLocations = (config: VaultConfig): SourceLocations => ({
  folder: config.environment.SCS_IMPORT,
  bucket: (at) => bucketOf(config, at),
  extensions: dirname(config.environment.SCS_HTTPFS),
  secrets: config.environment.SCS_SOURCE_SECRETS,
  copyMemoryBytes: Math.max(192 * 1024 ** 2, config.memoryLimitBytes / 4),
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

/** Runs `work` repeatedly, with pauses. With `failure`, an error is logged and ends nothing. */
const repeater =
  (log: Logger, signal: AbortSignal) =>
  async (pauseMs: number, work: () => Promise<unknown>, failure?: string): Promise<void> => {
    while (!signal.aborted) {
      await work().catch((error: unknown) => {
        if (failure === undefined) throw error;
        log.warn({ code: errorCode(error) }, failure);
      });
      await sleep(pauseMs, signal);
    }
  };

const logUnfollowed = (log: Logger) => (error: unknown) =>
  log.error({ code: errorCode(error) }, 'the sources are not followed');

/** `onLoaded` is called whenever the Vault has all of its sources. */
const readDueSources = async (sources: SourceLoader, log: Logger, onLoaded: () => void): Promise<void> => {
  await sources.readDue().catch(logUnfollowed(log));
  if (!sources.problem) onLoaded();
};
