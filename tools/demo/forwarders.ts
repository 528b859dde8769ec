/** Port-forwards that outlive the demo, for the reader's shell and browser. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { logFile, logTail, recordedProcesses, startDaemon, stopProcess } from '../cluster/daemon.ts';
import type { ClusterUnderTest } from './cluster-under-test.ts';
import { until } from './system.ts';

const PREFIX = 'forward-';
const START_MS = 120_000;
const STOP_MS = 5_000;
const PRINTED_ADDRESS = /^127\.0\.0\.1:\d+$/m;

/** Starts a daemon that forwards to a Service, and returns its host and port on this machine. */
export const startForwarder = async (
  { kubeconfig, folder }: ClusterUnderTest,
  namespace: string,
  service: string,
  port: number,
): Promise<string> => {
  const name = PREFIX + service;
  // The log may have the address of an earlier demo.
  rmSync(logFile(folder, name), { force: true });
  const args = [join(import.meta.dirname, 'port-forward.ts'), kubeconfig, namespace, `service/${service}`, `${port}`];
  await startDaemon(folder, { name, command: process.execPath, args, env: process.env }, false);
  const printedAddress = async () => PRINTED_ADDRESS.exec(logTail(folder, name))?.[0];
  return until(`a port-forward to ${service}`, START_MS, printedAddress, async () => `\n${logTail(folder, name)}`);
};

/** The embedded cluster stops its forwarders itself, but the user's does not. */
export const stopForwarders = async (folder: string): Promise<void> => {
  const forwarders = recordedProcesses(folder).filter(({ name }) => name.startsWith(PREFIX));
  await Promise.all(forwarders.map((record) => stopProcess(folder, record, STOP_MS)));
};
