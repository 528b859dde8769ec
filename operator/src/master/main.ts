/**
 * The master's entry point. Without arguments it runs the master. Its other commands are:
 * - `main.js log [HEIGHT]` prints the running master's log.
 * - `main.js state` prints the running master's state.
 * - `main.js rollout NAMESPACE MARK` restarts the masters after an upgrade.
 * - `main.js probe MODE [CHAIN_ID]` tries the pod's connections.
 */
import { mkdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { publicKeyOf } from '@scs/protocol/core';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { committeeOf, decodeGenesisFile } from '@scs/protocol/log';
import { parseHostPort, realClock, type Logger } from '@scs/runtime';
import { createCluster } from '../kube/client.ts';
import { InheritedText, inheriting } from '../kube/inherited.ts';
import { publishCertificateExpiry } from '../kube/certificate-expiry.ts';
import { createRegistry, startHealth } from '../kube/health.ts';
import { probe, type Check } from '../kube/probe.ts';
import { HEALTH_LISTEN, LocalSeats, readConfig, type MasterConfig } from './startup/config.ts';
import { printLog, printState, serveLog } from './log/log-socket.ts';
import { startMaster, type Master } from './master.ts';
import { MASTER_MANAGER } from './projection/results/result-files.ts';
import { seatMetrics } from './metrics.ts';
import { readMetricsOf, SeatReports } from './rollout/seat-reports.ts';
import { rollOut, watchSeats } from './rollout/rollout.ts';
import { apiKeyOf, AptosNode } from './settlement/aptos-node.ts';
import type { MasterOptions } from './startup/master-options.ts';
import { restoreFromBackup } from './startup/restore.ts';
import { describeStartupFailure } from './startup/startup-failure.ts';
import { openStorage, type StorageOptions } from './storage.ts';
import { orderingInCluster, orderingOnAptos } from './startup/ordering.ts';

const readSeed = async (folder: string, file: string): Promise<string> => {
  const seed = (await readFile(join(folder, file), 'utf8')).trim();
  if (!/^[0-9a-f]{64}$/.test(seed))
    throw new Error(`${file} in ${folder} is not a key of 32 bytes in hex. Make it with kubectl symphony keygen.`);
  return seed;
};

/** Reads the durable key and checks that the genesis names it for this index. */
const durableSeed = async ({ SCS_KEYS, SCS_MASTER_INDEX }: MasterConfig, genesis: Genesis): Promise<string> => {
  const seed = await readSeed(SCS_KEYS, 'durable.key');
  const key = publicKeyOf(seed);
  if (key === genesis.masters[SCS_MASTER_INDEX]?.publicKey) return seed;
  const { generation, former = [] } = committeeOf(genesis);
  const formerSeat = former.find(({ keys }) => keys[SCS_MASTER_INDEX] === key);
  if (formerSeat)
    throw new Error(
      `durable.key was the key of master ${SCS_MASTER_INDEX} up to block ${formerSeat.last}; in generation ${generation} another has its seat. Mount that one's Secret, or let this process be. See docs/operate/recovery.md#replacing-a-master.`,
    );
  throw new Error(
    `durable.key is not the key that genesis names for master ${SCS_MASTER_INDEX}. Check SCS_MASTER_INDEX and the mounted Secret.`,
  );
};

/** Loads the SDK only for a master that has a bucket. Each master has a prefix of its own. */
const bucketOf = async (config: MasterConfig): Promise<StorageOptions['bucketAt']> => {
  const { SCS_ARCHIVE: place, SCS_KEYS, SCS_MASTER_INDEX: index } = config;
  if (!place) return undefined;
  const { mountedCredentials, S3Bucket } = await import('@scs/runtime/cloud');
  const credentials = mountedCredentials(SCS_KEYS, `the Secret scs-master-${index}-keys`);
  return (part) => new S3Bucket({ ...place, prefix: `${place.prefix}master-${index}/${part}` }, { credentials });
};

const defaultKubeConfig = (): KubeConfig => {
  const kubeConfig = new KubeConfig();
  kubeConfig.loadFromDefault();
  return kubeConfig;
};

/** Reads the genesis and the keys, opens the storage, and makes the API clients. */
const prepareMaster = async (
  config: MasterConfig,
  logger: Logger,
): Promise<Omit<MasterOptions, 'logger' | 'registry'>> => {
  const genesis = decodeGenesisFile(await readFile(config.SCS_GENESIS));
  const digest = genesisDigest(genesis);
  const [seed, certificatePem, keyPem] = await Promise.all([
    durableSeed(config, genesis),
    readFile(join(config.SCS_TLS, 'tls.crt'), 'utf8'),
    readFile(join(config.SCS_TLS, 'tls.key'), 'utf8'),
  ]);
  mkdirSync(config.SCS_DATA, { recursive: true });
  const kubeConfig = defaultKubeConfig();
  const tls = { certificatePem, keyPem };
  const storage = openStorage({
    folder: config.SCS_DATA,
    genesis: digest,
    committee: committeeOf(genesis),
    master: config.SCS_MASTER_INDEX,
    bucketAt: await bucketOf(config),
  });
  const seat = {
    index: config.SCS_MASTER_INDEX,
    namespace: config.SCS_NAMESPACE,
    cluster: inheriting(
      createCluster(kubeConfig, { fieldManager: MASTER_MANAGER }),
      InheritedText.parse(process.env['SCS_METADATA']),
    ),
    clock: realClock,
  };
  const ordering = genesis.chain
    ? orderingOnAptos(genesis, config, await readSeed(config.SCS_KEYS, 'gas.key'), logger)
    : orderingInCluster(genesis, seat);
  return {
    genesis,
    genesisDigest: digest,
    ...seat,
    seed,
    tls,
    ...storage,
    liveBlocks: config.SCS_LIVE_BLOCKS,
    ...ordering,
    namespaces: config.SCS_NAMESPACES,
    peers: config.SCS_PEERS,
    listen: { peers: config.SCS_PEERS_LISTEN, public: config.SCS_LISTEN },
    instance: `${hostname().slice(0, 60)}-${randomUUID().slice(0, 8)}`,
  };
};

/** Runs `shutDown` once on SIGTERM or SIGINT, and then ends the process. */
const exitOnSignal = (logger: Logger, shutDown: () => Promise<void>): void => {
  let stopping: Promise<void> | undefined;
  const stop = (signal: string): void => {
    logger.info({ signal }, 'stopping');
    stopping ??= shutDown().then(
      () => process.exit(0),
      (error: unknown) => {
        logger.error({ error: error instanceof Error ? error.message : String(error) }, 'the stop failed');
        process.exit(1);
      },
    );
  };
  process.once('SIGTERM', stop);
  process.once('SIGINT', stop);
};

const runMaster = async (config: MasterConfig): Promise<void> => {
  const logger = pino({ name: 'master', level: config.SCS_LOG_LEVEL, base: { master: config.SCS_MASTER_INDEX } });
  const registry = createRegistry();
  seatMetrics(registry, config.SCS_SEATS);
  // The port opens first, so that the kubelet does not end a master that reads a large state.
  const health = await startHealth({ ...parseHostPort(config.SCS_HEALTH_LISTEN), registry, logger });
  const markStarted = health.require({ name: 'state-read', ready: () => false });
  const options = await prepareMaster(config, logger);
  publishCertificateExpiry(registry, options.tls, Date.now);
  if (config.SCS_RESTORE) await restoreFromBackup({ ...options, logger });
  // The log's socket serves blocks at once, and the state only when the master has started.
  let startedLog: Master['log'] | undefined;
  const logServer = await serveLog(config.SCS_DATA, options.archive, logger, () => startedLog);
  const master = await startMaster({ ...options, logger, registry });
  startedLog = master.log;
  master.reportTo(health);
  markStarted();
  const simulated = options.genesis.enclave.kind === 'simulated';
  logger.info({ genesis: options.genesisDigest, height: Number(master.log.height()), simulated }, 'master started');
  exitOnSignal(logger, async () => {
    await logServer.close();
    await master.stop();
    await health.close();
  });
};

/** Restarts the masters after an upgrade. The health port keeps the process alive afterwards. */
const runRollout = async ([namespace = '', mark = '']: readonly string[]): Promise<void> => {
  const kubeConfig = defaultKubeConfig();
  const log = pino({ name: 'rollout', base: {} });
  const health = await startHealth({ ...parseHostPort(HEALTH_LISTEN), registry: new Registry(), logger: log });
  const markDone = health.require({ name: 'masters', ready: () => false });
  const reports = new SeatReports(LocalSeats.parse(process.env['SCS_SEATS']), readMetricsOf, realClock);
  const context = { cluster: createCluster(kubeConfig), namespace, mark, reports, clock: realClock, log };
  await rollOut(context);
  // The PodDisruptionBudget counts this pod in place of the links and the seats in other clusters.
  health.require({ name: 'links-and-remote-seats', ready: () => reports.allowEviction() });
  markDone();
  await watchSeats(context);
};

const runProbe = ([mode, chainId]: readonly string[]): Promise<void> => {
  const { SCS_CHAIN_URL: urls, SCS_CHAIN_API_KEY: keys, SCS_MASTER_INDEX: index } = readConfig(process.env);
  const nodes = urls.map((url, i) => new AptosNode({ url, chainId: Number(chainId), ...apiKeyOf(keys, urls, i) }));
  const chain: Check = [`chain node ${index}`, () => Promise.all(nodes.map((node) => node.ledger()))];
  return probe(mode, chainId === undefined ? [] : [chain]);
};

try {
  const [command, ...args] = process.argv.slice(2);
  const { SCS_DATA: dataFolder = '/var/lib/scs' } = process.env;
  if (command === 'log') await printLog(dataFolder, BigInt(args[0] ?? 1), process.stdout);
  else if (command === 'rollout') await runRollout(args);
  else if (command === 'probe') await runProbe(args);
  else if (command === 'state') await printState(dataFolder, process.stdout);
  else await runMaster(readConfig(process.env));
} catch (error) {
  // The logger may not exist yet, so write one line that says what to change.
  process.stderr.write(`master: ${describeStartupFailure(error)}\n`);
  process.exit(1);
}
