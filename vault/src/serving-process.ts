/**
 * The Vault's serving process. It starts the health server, store, admin socket, gRPC service and
 * task follower, and stops them in reverse order.
 */
import { aborted } from 'node:util';
import { pino } from 'pino';
import { authoritiesFor, enterpriseIdentity, type Authorities } from '@scs/proto';
import { errorCode, parseHostPort, realClock, sleep, type Logger } from '@scs/runtime';
import { activationRefusal } from './activation/activation-check.ts';
import { activationCommands } from './activation/commands.ts';
import { socketPath, startAdmin } from './admin/socket.ts';
import { removeAbandonedUploads } from './admin/uploads.ts';
import { ConfigError, type VaultConfig } from './config.ts';
import { Dividends } from './dividends/dividends.ts';
import { payoutsReport } from './dividends/payouts-report.ts';
import { segmentBucketOf } from './external-storage.ts';
import { startServer } from './grpc-server.ts';
import { hasImports, type SourceLoader } from './loading.ts';
import { reportJournal } from './masters/journal-reports.ts';
import { ProcessState, startProbes } from './process-state.ts';
import { missingRecords, SERVING, readinessOf } from './readiness.ts';
import { startRights } from './rights/server.ts';
import { sponsorClient } from './rights/sponsor-client.ts';
import { openServices, type Services, type ServingProcess } from './services.ts';
import { BandRoom } from './store/band-room.ts';
import { StoreError } from './store/database/database.ts';
import { advanceWallets } from './store/subjects/wallet-changes.ts';
import type { VaultStore } from './store/vault-store.ts';
import { TaskFollower } from './tasks/follower.ts';
import type { SegmentBucket } from './tasks/ranges/segment-bucket.ts';
import { tablesReport } from './tasks/supply.ts';

const now = (): number => Date.now();

const MANIFEST_POLL_MS = 2_000;
const RULE_NOTES_MS = 2_000;
const RECEIPTS_POLL_MS = 15_000;
/** All Vaults poll at the same moments, so that their batches of receipts share a block. */
const untilReceiptsPoll = (): number => RECEIPTS_POLL_MS - (now() % RECEIPTS_POLL_MS);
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
 * 1. Serve the probes. They read the state that the later steps fill in.
 * 2. Open the store, and build the services on it.
 * 3. Listen on the admin socket, for gRPC, and for subjects.
 * 4. Load the catalogue and the first records.
 * 5. Follow tasks, and run the background loops.
 */
export const serve = async (given: VaultConfig, signal: AbortSignal): Promise<void> => {
  const { environment: env, manifest } = given;
  const log = pino({ level: env.SCS_LOG_LEVEL, base: { vault: env.SCS_VAULT } });
  const config = {
    ...given,
    onWait: (service: string) => log.warn({ service }, 'the service wants to be asked less often; waiting'),
  };
  const authorities = checkedAuthorities(given);
  const tables = manifest.domains.map(({ name }) => name);
  const state = new ProcessState(tables, signal);
  const { ending } = state;
  const probes = await startProbes(env.SCS_HEALTH_LISTEN, state);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => probes.close());

  const serving: ServingProcess = { config, log, state, probes, cleanup };
  const services = await openServices(serving);

  const dividends = new Dividends(services.context);
  await listenForOperator(serving, services, dividends);
  const bucket = segmentBucketOf(config, services.store, log);
  const port = await listenForGrpc(serving, services, authorities, bucket);
  if (manifest.rights) await listenForSubjects(serving, services, dividends);

  const loadingLoops = await loadFirstRecords(serving, services);
  if (!ending.aborted) {
    log.info({ port }, 'serving');
    const loops = Promise.all([...startLoops(serving, services, dividends, bucket), ...loadingLoops]);
    await Promise.race([loops, aborted(ending, ending).then(() => sleep(STOP_GRACE_MS))]);
  }
  if (state.broken.signal.aborted)
    throw new StoreError('StoreBroken', "the Vault's file must be opened again", undefined);
};

const listenForOperator = async (
  { config, log, cleanup }: ServingProcess,
  services: Services,
  dividends: Dividends,
): Promise<void> => {
  const { environment: env, manifest } = config;
  const { store, context, maintenance, folders, sources, uses } = services;
  const refusal = () => activationRefusal({ ...context, sources });
  const activation = activationCommands({ store, manifest, keyFolder: env.SCS_ACTIVATION, refusal, log, now });
  const admin = await startAdmin(
    {
      ...context,
      attributes: manifest.attributes,
      upkeep: maintenance,
      activation,
      folders,
      sources,
      uses,
      dividends,
      tables: () => tablesReport(context),
    },
    socketPath(env.SCS_DATA),
    log,
  );
  cleanup.defer(() => admin.close());
};

/** Returns the server's port. */
const listenForGrpc = async (
  { config, state, probes, cleanup }: ServingProcess,
  { context, receipts, maintenance, lastRestore, sources, notes, keeper }: Services,
  authorities: Authorities,
  bucket: SegmentBucket | undefined,
): Promise<number> => {
  const server = await startServer({
    ...context,
    bucket,
    desk: receipts?.desk,
    listen: config.environment.SCS_LISTEN,
    tls: config.tls,
    authorities,
    health: () => state.health(),
    lacksRecords: () => !state.hasServed,
    backups: () => ({
      lastBackupTime: maintenance.lastBackupTime,
      lastRestore: lastRestore ? JSON.stringify(lastRestore) : '',
    }),
    sources: () => sources.report,
    rules: () => notes.report,
    payouts: () => state.payouts,
    wrappingKeyId: () => keeper.wrappingKeyId,
    hasRoomInBand: () => state.hasRoomInBand,
    onCall: probes.countCall,
  });
  cleanup.defer(() => server.close());
  return server.port;
};

const listenForSubjects = async (
  { config, log, probes, cleanup }: ServingProcess,
  { context, receipts, sources }: Services,
  dividends: Dividends,
): Promise<void> => {
  const { environment: env, tls } = config;
  const rights = await startRights({
    ...context,
    dividends,
    receipts,
    declaredRights: () => context.enforcement.declaredRights,
    consentsRefusal: () => sources.refusal(),
    onRefusal: probes.countRightsRefusal,
    ...parseHostPort(env.SCS_RIGHTS_LISTEN),
    certificate: env.SCS_RIGHTS_TLS,
    client: env.SCS_RIGHTS_CLIENT,
    page: env.SCS_RIGHTS_PAGE,
    sponsor: env.SCS_SPONSOR === undefined ? undefined : sponsorClient(env.SCS_SPONSOR, tls, env.SCS_SPONSOR_TLS, log),
  });
  cleanup.defer(() => rights.close());
};

/** Settles when the loop ends. It is undefined if this Vault does not need the loop. */
type Loop = Promise<unknown> | undefined;

/**
 * Starts the loops that follow the catalogue and the sources, and returns them. A Vault without any
 * import first waits for its sources, because its answers would be useless.
 */
const loadFirstRecords = async (
  { log, state }: ServingProcess,
  { store, context, sources }: Services,
): Promise<Loop[]> => {
  const { catalogues, policies } = context;
  const every = repeater(log, state.ending);
  // While the masters are unreachable, the known versions apply.
  const learn = () => catalogues.learnInForce().then(() => policies.learnInForce());
  const learning = every(CATALOGUE_MS, learn, 'the catalogue or the policy in force is not known');
  state.missingImports = await missingRecords(store);
  state.hasServed = state.missingImports !== undefined || (await hasImports(store));
  state.readiness = SERVING;
  const loaded = Promise.withResolvers<void>();
  const loading = every(SOURCES_POLL_MS, () => readDueSources(sources, log, loaded.resolve));
  if (!state.hasServed) await Promise.race([loaded.promise, loading]);
  state.hasServed = true;
  return [learning, loading];
};

/** Starts the task follower and the periodic work of a Vault that serves. */
const startLoops = (
  { log, state, probes }: ServingProcess,
  { store, context, maintenance, sources, uses, receipts, folders, sealRules }: Services,
  dividends: Dividends,
  bucket: SegmentBucket | undefined,
): Loop[] => {
  const { enforcement, access } = context;
  const { ending } = state;
  const every = repeater(log, ending);
  const checkReadiness = async (): Promise<void> => {
    state.readiness = await readinessOf(store);
  };
  const retryApprovals = async (): Promise<void> => {
    if (!enforcement.refusal) await access.retry();
  };
  const runDividends = async (): Promise<void> => {
    // Dividends wait while imports are missing, because shares follow from the records.
    await (state.missingImports ? advanceWallets(store) : dividends.runOnce());
    state.payouts = await payoutsReport(context);
  };
  const band = new BandRoom(store.sizeBand);
  const checkBand = async (): Promise<void> => {
    // The people of a lost import will be back.
    if (!state.missingImports) state.hasRoomInBand ??= await store.database.read((sql) => band.hasRoom(sql));
  };
  state.follower = new TaskFollower({ ...context, uses, sources, signatureClock: now, onDone: probes.countTask });
  return [
    every(READINESS_POLL_MS, checkReadiness),
    every(READINESS_POLL_MS, checkBand, 'the people are not compared with the size band; trying again'),
    state.follower.run(ending),
    every(READINESS_POLL_MS, () => watchMissingImports(store, state), 'missing imports are not known'),
    // Lost imports should not wait for their sources' schedules.
    state.missingImports && sources.readAll(() => undefined).catch(logUnfollowed(log)),
    every(MAINTENANCE_MS, () => maintenance.runDueJobs()),
    every(MAINTENANCE_MS, () => removeAbandonedUploads(store.folders.incoming, now())),
    every(MAINTENANCE_MS, () => maintenance.keepAttachments()),
    every(COMPACTION_MS, () => maintenance.compact()),
    every(MANIFEST_POLL_MS, () => enforcement.followFile()),
    every(MANIFEST_POLL_MS, () => sources.endBases(), 'a removed legal basis may not have ended yet'),
    every(MANIFEST_POLL_MS, retryApprovals, 'an approval is not journaled yet'),
    every(RULE_NOTES_MS, sealRules),
    uses.run(ending),
    reportJournal(context, realClock, ending),
    every(DIVIDENDS_MS, runDividends, 'dividends are not done; trying again'),
    bucket && every(BUCKET_SWEEP_MS, () => bucket.sweep()),
    receipts && every(untilReceiptsPoll, () => receipts.poll(), 'parse tasks are not logged; trying again'),
    receipts && every(PICTURES_MS, () => receipts.expirePictures(), 'old pictures are not deleted; trying again'),
    folders?.run(ending),
  ];
};

/** Keeps `state.missingImports` current, and returns once no import is missing. */
const watchMissingImports = async (store: VaultStore, state: ProcessState): Promise<void> => {
  while (!state.ending.aborted) {
    state.missingImports = await missingRecords(store);
    if (!state.missingImports) return;
    await sleep(RECORDS_POLL_MS, state.ending);
  }
};

/** Runs `work` repeatedly, with pauses. With `failure`, an error is logged and ends nothing. */
const repeater =
  (log: Logger, signal: AbortSignal) =>
  async (pauseMs: number | (() => number), work: () => Promise<unknown>, failure?: string): Promise<void> => {
    while (!signal.aborted) {
      await work().catch((error: unknown) => {
        if (failure === undefined) throw error;
        log.warn({ code: errorCode(error) }, failure);
      });
      await sleep(typeof pauseMs === 'number' ? pauseMs : pauseMs(), signal);
    }
  };

const logUnfollowed = (log: Logger) => (error: unknown) =>
  log.error({ code: errorCode(error) }, 'the sources are not followed');

/** `onLoaded` is called whenever the Vault has all of its sources. */
const readDueSources = async (sources: SourceLoader, log: Logger, onLoaded: () => void): Promise<void> => {
  await sources.readDue().catch(logUnfollowed(log));
  if (!sources.problem) onLoaded();
};
