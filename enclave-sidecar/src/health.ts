/** Serves /livez, /readyz and /metrics over HTTP. They expose only phase names and numbers. */
import { serveHealth, type HealthOptions, type HealthServer } from '@scs/runtime';
import type { EnclavePhase } from './session.ts';

export interface Health extends HealthServer, AsyncDisposable {
  readonly enter: (phase: EnclavePhase) => void;
  readonly ready: () => void;
  readonly countRetry: () => void;
  readonly countOverrun: () => void;
}

/** Rejects if the address is taken. */
export const startHealth = async (role: string, address: HealthOptions): Promise<Health> => {
  let phase: EnclavePhase = 'starting';
  let isReady = false;
  let retries = 0;
  let overruns = 0;
  const metrics = (): string =>
    [
      '# HELP scs_enclave_phase 1 for the phase that the enclave is in.',
      '# TYPE scs_enclave_phase gauge',
      `scs_enclave_phase{role="${role}",phase="${phase}"} 1`,
      '# HELP scs_enclave_retries_total Attempts that failed and were tried again.',
      '# TYPE scs_enclave_retries_total counter',
      `scs_enclave_retries_total{role="${role}"} ${retries}`,
      '# HELP scs_enclave_overruns_total Ranges that took longer than their padded time.',
      '# TYPE scs_enclave_overruns_total counter',
      `scs_enclave_overruns_total{role="${role}"} ${overruns}`,
      '# HELP process_resident_memory_bytes Resident memory.',
      '# TYPE process_resident_memory_bytes gauge',
      `process_resident_memory_bytes ${process.memoryUsage.rss()}`,
      '',
    ].join('\n');
  const server = await serveHealth({ stuck: () => [], unready: () => (isReady ? [] : [phase]), metrics }, address);
  return {
    ...server,
    [Symbol.asyncDispose]: () => server.close(),
    enter: (next) => {
      phase = next;
    },
    ready: () => {
      isReady = true;
    },
    countRetry: () => {
      retries++;
    },
    countOverrun: () => {
      overruns++;
    },
  };
};
