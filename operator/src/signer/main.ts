/**
 * The entry point of a submitter's signer, which answers unsigned Tasks (docs/design/signer.md).
 */
import { setFlagsFromString } from 'node:v8';
import { KubeConfig } from '@kubernetes/client-node';
import { pino } from 'pino';
import { loadPostgres } from '@scs/client/postgres';
import { errorFields, realClock as clock } from '@scs/runtime';
import { createCluster } from '../kube/client.ts';
import { startHealth } from '../kube/health.ts';
import { inheriting } from '../kube/inherited.ts';
import { readConfig } from './config.ts';
import { openGroup } from './masters/group.ts';
import { mastersOf } from './masters/masters.ts';
import { Threads } from './masters/threads.ts';
import { runSigner } from './signer.ts';

// V8 takes a gigabyte to optimize PostgreSQL's WebAssembly, which exceeds the pod's memory limit.
setFlagsFromString('--no-wasm-dynamic-tiering --no-wasm-tier-up');

const logger = pino({ name: 'signer', level: process.env['SCS_LOG_LEVEL'] ?? 'info' });

const run = async (signal: AbortSignal): Promise<void> => {
  const config = readConfig(process.env);
  const kubeConfig = new KubeConfig();
  kubeConfig.loadFromDefault();
  const client = createCluster(kubeConfig, { fieldManager: 'scs-signer', userAgent: 'scs-signer' });
  const cluster = inheriting(client, config.inherited);
  const group = await openGroup(config, clock, signal);
  await using threads = new Threads();
  const masters = mastersOf({ ...group, threads });
  const health = await startHealth({ port: config.healthPort, logger });
  // PostgreSQL takes a second to start, which the first question should not wait for.
  await Promise.all([runSigner({ config, cluster, masters, clock, logger }, health, signal), loadPostgres()]);
  await health.close();
};

const abort = new AbortController();
process.once('SIGTERM', () => abort.abort());
process.once('SIGINT', () => abort.abort());
try {
  await run(abort.signal);
} catch (error) {
  if (!abort.signal.aborted) {
    logger.fatal(errorFields(error), 'the signer stops');
    process.exitCode = 1;
  }
}
process.exit();
