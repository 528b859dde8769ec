/** Runs a container's startup, readiness and liveness probes. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { ContainerSpec, Probe } from './pod-spec.ts';

/** Until a probe passes, it runs this often, so that no start waits for a whole period. */
const EAGER_MS = 300;

export interface Probed {
  readonly spec: ContainerSpec;
  /** Aborts when the container's process has ended. */
  readonly signal: AbortSignal;
  socketOf(port: number | string): string;
  report(change: { started?: boolean; ready: boolean }): void;
  restart(): void;
}

const passes = async (container: Probed, { httpGet, tcpSocket, timeoutSeconds }: Probe): Promise<boolean> => {
  const { port } = (httpGet ?? tcpSocket)!;
  const socketPath = container.socketOf(container.spec.ports.find(({ name }) => name === port)?.containerPort ?? port);
  if (!existsSync(socketPath)) return false;
  const signal = AbortSignal.timeout(timeoutSeconds * 1_000);
  const attempt = httpGet ? get({ socketPath, path: httpGet.path, agent: false }) : connect(socketPath);
  try {
    const [response] = (await once(attempt, httpGet ? 'response' : 'connect', { signal })) as [IncomingMessage?];
    return response === undefined || response.statusCode! < 400;
  } catch {
    return false; // refused, or too slow
  } finally {
    attempt.on('error', () => undefined).destroy();
  }
};

const pause = ({ signal }: Probed, ms: number): Promise<void> => delay(ms, undefined, { signal });

const untilPassing = async (container: Probed, probe: Probe, limitMs = Infinity): Promise<boolean> => {
  const deadline = performance.now() + limitMs;
  while (!(await passes(container, probe))) {
    if (performance.now() > deadline) return false;
    await pause(container, EAGER_MS);
  }
  container.signal.throwIfAborted();
  return true;
};

const untilFailing = async (container: Probed, probe: Probe): Promise<void> => {
  let failures = 0;
  while (failures < probe.failureThreshold) {
    await pause(container, probe.periodSeconds * 1_000);
    failures = (await passes(container, probe)) ? 0 : failures + 1;
  }
  container.signal.throwIfAborted();
};

const followReadiness = async (container: Probed, probe: Probe): Promise<never> => {
  await pause(container, probe.initialDelaySeconds * 1_000);
  for (;;) {
    await untilPassing(container, probe);
    container.report({ ready: true });
    await untilFailing(container, probe);
    container.report({ ready: false });
  }
};

const followLiveness = async (container: Probed, probe: Probe): Promise<void> => {
  await pause(container, probe.initialDelaySeconds * 1_000);
  await untilFailing(container, probe);
  container.restart();
};

const startsInTime = async (container: Probed, probe: Probe): Promise<boolean> => {
  await pause(container, probe.initialDelaySeconds * 1_000);
  return untilPassing(container, probe, probe.periodSeconds * probe.failureThreshold * 1_000);
};

/** Probes the container until its process ends. */
export const runProbes = async (container: Probed): Promise<void> => {
  const { startupProbe, readinessProbe, livenessProbe } = container.spec;
  try {
    if (startupProbe && !(await startsInTime(container, startupProbe))) return container.restart();
    container.report({ started: true, ready: !readinessProbe });
    await Promise.all([
      readinessProbe && followReadiness(container, readinessProbe),
      livenessProbe && followLiveness(container, livenessProbe),
    ]);
  } catch (error) {
    if (!container.signal.aborted) throw error;
  }
};
