/**
 * Reaches a Service from this machine. As a program, `port-forward.ts KUBECONFIG NAMESPACE TARGET
 * PORT` prints the local address, and serves it until it is stopped or the Service is gone.
 */
import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { kubectlOf } from '../cluster/kubectl.ts';
import { ensureKubectl } from '../cluster/tools/tools.ts';

const FORWARD_RESTART_MS = 500;
/** kubectl prints a line such as "Forwarding from 127.0.0.1:41234 -> 8080". */
const LOCAL_PORT = /127\.0\.0\.1:(\d+)/;

/**
 * Starts a port-forward to `target` (service/NAME) that restarts when it ends, since pods may be
 * killed. Resolves with the local host and port.
 */
export const forward = async (
  kubeconfig: string,
  namespace: string,
  target: string,
  port: number,
  signal: AbortSignal,
): Promise<string> => {
  const kubectl = await ensureKubectl();
  const listening = Promise.withResolvers<string>();
  // With an empty port, kubectl chooses a free one. Each restart then asks for the same.
  let localPort = '';
  const start = (): void => {
    const child = spawn(kubectl, ['port-forward', '-n', namespace, target, `${localPort}:${port}`], {
      env: { ...process.env, KUBECONFIG: kubeconfig },
      stdio: ['ignore', 'pipe', 'ignore'],
      signal,
    });
    // The signal's abort arrives as an error.
    child.on('error', () => undefined);
    child.stdout.on('data', (chunk: Buffer) => {
      const printedPort = LOCAL_PORT.exec(chunk.toString())?.[1];
      if (printedPort !== undefined) listening.resolve(printedPort);
    });
    child.once('exit', () => {
      if (!signal.aborted) setTimeout(start, FORWARD_RESTART_MS).unref();
    });
  };
  start();
  localPort = await listening.promise;
  return `127.0.0.1:${localPort}`;
};

const CHECK_MS = 30_000;
const MAX_FAILED_CHECKS = 3;

/** Nothing else tells the program that the user's cluster was deleted. */
const untilGone = async (kubeconfig: string, namespace: string, target: string): Promise<void> => {
  const kubectl = await kubectlOf(kubeconfig);
  let failures = 0;
  while (failures < MAX_FAILED_CHECKS) {
    await sleep(CHECK_MS);
    const { code } = await kubectl.attempt('get', '-n', namespace, target, '--request-timeout=20s');
    failures = code === 0 ? 0 : failures + 1;
  }
};

if (import.meta.main) {
  const [kubeconfig = '', namespace = '', target = '', port] = process.argv.slice(2);
  const forwarding = new AbortController();
  process.once('exit', () => forwarding.abort());
  process.once('SIGTERM', () => process.exit());
  void untilGone(kubeconfig, namespace, target).then(() => process.exit());
  const address = await forward(kubeconfig, namespace, target, Number(port), forwarding.signal);
  process.stdout.write(`${address}\n`);
}
