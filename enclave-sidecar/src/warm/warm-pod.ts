/**
 * The sidecar of a warm pod (docs/design/lifecycle.md, "Warm pods"). It serves the tasks that the agent assigns, in
 * this process or, with SCS_FRESH_PROCESSES, each in a child process.
 */
import { once } from 'node:events';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { FreshProcesses, parseHostPort, startFreshProcess } from '@scs/runtime';
import { authoritiesFor } from '@scs/proto';
import { makeStartReport } from '../attestation/start-report.ts';
import { hardwareTee } from '../attestation/tee.ts';
import { readGenesis, readTls, type Environment } from '../config.ts';
import { openEnclaves } from '../enclave-process.ts';
import { faultOf } from '../fault.ts';
import { startHealth, type Health } from '../health.ts';
import { onePlace, SharedPlaces, type Places } from './places.ts';
import { Turns } from './turns.ts';
import { serveWorker } from './worker-server.ts';

/** Removes everything that a task left in the folder. */
const emptyFolder = async (folder: string, except?: string): Promise<void> => {
  for (const name of await readdir(folder))
    if (join(folder, name) !== except) await rm(join(folder, name), { recursive: true, force: true });
};

interface Service {
  readonly places: Places;
  /** Runs until `signal` aborts or the pod can serve no more. Returns the exit code. */
  readonly run: (signal: AbortSignal) => Promise<number>;
}

const inFreshProcesses = ({ SCS_SCRATCH: scratch }: Environment): Service => {
  const processes = new FreshProcesses({ start: startFreshProcess, tidy: () => emptyFolder(scratch) });
  return { places: onePlace(processes), run: (signal) => processes.run(signal) };
};

const inThisProcess = async (environment: Environment, log: Logger, health: Health): Promise<Service> => {
  // The pod ends if it cannot remove a task's records.
  const untidy = Promise.withResolvers<never>();
  const turns = new Turns(() =>
    emptyFolder(environment.SCS_SCRATCH, environment.SCS_SOCKET).catch((error: unknown) => {
      untidy.reject(error);
      throw error;
    }),
  );
  const enclaves = await openEnclaves(environment, log, health, turns);
  const places = new SharedPlaces((task, signal) =>
    enclaves.run(task, signal).catch((error: unknown) => {
      const { code, message } = faultOf(error);
      log.error({ task, code }, message);
      throw error;
    }),
  );
  const run = async (signal: AbortSignal): Promise<number> => {
    await using _ = enclaves;
    if (!signal.aborted) await Promise.race([once(signal, 'abort'), untidy.promise]);
    await places.leaveAll();
    return 0;
  };
  return { places, run };
};

/** Runs until `signal` aborts or the pod can serve no more. Returns the exit code. */
export const keepWarm = async (
  environment: Environment,
  listen: string,
  log: Logger,
  signal: AbortSignal,
): Promise<number> => {
  const { SCS_ROLE: role, SCS_SUBJECT: subject } = environment;
  const { genesis } = readGenesis(environment.SCS_GENESIS);
  await using health = await startHealth(role, { ...parseHostPort(environment.SCS_HEALTH_LISTEN), logger: log });
  // Each task has a phase of its own, so `enter` is disabled and the pod reports no task's phase.
  const { places, run } = environment.SCS_FRESH_PROCESSES
    ? inFreshProcesses(environment)
    : await inThisProcess(environment, log, { ...health, enter: () => undefined });
  const tls = readTls(environment.SCS_TLS);
  const tee = hardwareTee({ kind: environment.SCS_TEE, collateral: environment.SCS_COLLATERAL });
  const server = await serveWorker(places, {
    listen,
    tls,
    authorities: authoritiesFor(genesis, tls),
    ...(genesis.enclave.kind === 'hardware' && { startReport: (nonce) => makeStartReport(tee, environment, nonce) }),
  });
  health.ready();
  health.enter('waiting');
  log.info({ role, subject, port: server.port }, 'the pod is warm');
  return await run(signal).finally(() => server.close());
};
