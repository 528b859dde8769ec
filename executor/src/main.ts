/**
 * scs-executor runs beside the enclave sidecar in a slice's pod. It reads SCS_SOCKET, SCS_LOG_LEVEL
 * and SCS_THREADS. With SCS_WARM=true it serves one task after another in a child process, which
 * it replaces for a module and for another submitter or, with SCS_FRESH_PROCESSES=true, for each
 * task.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { credentials } from '@grpc/grpc-js';
import { pino } from 'pino';
import { Enclave, grpcClient } from '@scs/proto';
import { FreshProcesses, isFreshProcess, sleep, startFreshProcess, writeTerminationMessage } from '@scs/runtime';
import { EXECUTOR_V8_FLAGS } from './machine.ts';
import { PlanRunner } from './run-plan.ts';
import { workInWarmPod } from './warm-work.ts';
import { workUntilReleased, type ExecutorEnding, type ExecutorPorts } from './work.ts';

const log = pino({ name: 'scs-executor', level: process.env['SCS_LOG_LEVEL'] ?? 'info' });
const socket = process.env['SCS_SOCKET'] ?? '/scratch/enclave.sock';
const threads = Number(process.env['SCS_THREADS'] ?? 2);
if (!socket.startsWith('/') || !Number.isInteger(threads) || threads < 1 || threads > 256) {
  log.fatal('SCS_SOCKET must be an absolute path, and SCS_THREADS between 1 and 256');
  process.exit(3);
}

const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());
process.once('SIGINT', () => stop.abort());
// The parent process has exited.
process.once('disconnect', () => stop.abort());

// The sidecar cleans up the scratch volume.
const keepWarm = () => new FreshProcesses({ start: startFreshProcess, tidy: () => Promise.resolve() }).run(stop.signal);
if (process.env['SCS_WARM'] === 'true' && !isFreshProcess()) process.exit(await keepWarm());

const exitCode = (ending: ExecutorEnding): number => {
  if (ending.code !== 'Failed') return 0;
  writeTerminationMessage(`${ending.fault.code}: ${ending.fault.message}`);
  return 3;
};

setFlagsFromString(EXECUTOR_V8_FLAGS);

// A short backoff finds a restarted sidecar, or the next task's, at once.
const client = grpcClient(Enclave, `unix:${socket}`, credentials.createInsecure(), {
  'grpc.max_reconnect_backoff_ms': 200,
  // The sidecar limits what it takes.
  'grpc.max_send_message_length': -1,
});
stop.signal.addEventListener('abort', () => client.close(), { once: true });
const ports: ExecutorPorts = {
  enclave: client,
  plans: new PlanRunner(threads),
  sleep: (ms) => sleep(ms, stop.signal),
  stopped: () => stop.signal.aborted,
  log,
  program: hash('sha3-256', readFileSync(process.argv[1] ?? import.meta.filename), 'hex'),
};
const ending = await (isFreshProcess()
  ? workInWarmPod(ports, process.env['SCS_FRESH_PROCESSES'] === 'true')
  : workUntilReleased(ports));
log.info({ ending: ending.code }, 'the executor ends');
process.exit(exitCode(ending));
