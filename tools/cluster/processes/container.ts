/** Runs one container's process, restarts it by its policy, and keeps its status. */
import type { ChildProcess, StdioOptions } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, rmSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { V1ContainerStatus } from '@kubernetes/client-node';
import { findImage, type LoadedImage } from './images.ts';
import { launcherOf, terminationLog, variablesOf, type Launcher } from './launch.ts';
import type { ContainerSpec, PodSpec } from './pod-spec.ts';
import { runProbes } from './probes.ts';
import type { Sandbox } from './sandbox.ts';

export const RETRY_MS = 250;
const MAX_BACKOFF_MS = 10_000;
/** A kubelet keeps as much of a termination message. */
const MESSAGE_BYTES = 4_096;
/** containerd gives this exit code to a container whose process never started. */
const START_ERROR = 128;

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** Resolves with a shell's exit code, in which a signal counts as 128 plus its number. */
export const exitCodeOf = (child: ChildProcess): Promise<number> =>
  new Promise((resolve) => {
    child.once('close', (code, signal) => resolve(signal ? 128 + constants.signals[signal] : code!));
  });

const endOf = (file: string): string =>
  existsSync(file) ? readFileSync(file).subarray(-MESSAGE_BYTES).toString() : '';

export class Container {
  readonly spec: ContainerSpec;
  readonly status: V1ContainerStatus;
  readonly #sandbox: Sandbox;
  readonly #onChange: () => void;
  readonly #stopping = new AbortController();
  #starts = 0;
  #running: { readonly child: ChildProcess; readonly launch: Launcher } | undefined;

  constructor(sandbox: Sandbox, spec: ContainerSpec, onChange: () => void) {
    this.spec = spec;
    this.#sandbox = sandbox;
    this.#onChange = onChange;
    const state = { waiting: { reason: 'ContainerCreating' } };
    this.status = {
      name: spec.name,
      image: spec.image,
      imageID: '',
      ready: false,
      started: false,
      restartCount: 0,
      state,
    };
  }

  get isLogHidden(): boolean {
    return this.#sandbox.guest?.allows('ReadStreamRequest') === false;
  }

  /** Each start has its own log. */
  logFile(restartCount: number): string {
    return join(this.#sandbox.folder, `${this.spec.name}.${restartCount}.log`);
  }

  /** Resolves when the container will not run again, and says whether it ended with 0. */
  async run(policy: PodSpec['restartPolicy']): Promise<boolean> {
    const { signal } = this.#stopping;
    const pause = (ms: number): Promise<void> => delay(ms, undefined, { signal }).catch(() => undefined);
    while (!signal.aborted) {
      const exitCode = await this.#runOnce();
      if (exitCode === undefined) {
        await pause(RETRY_MS);
        continue;
      }
      const hasSucceeded = exitCode === 0;
      if (signal.aborted || policy === 'Never' || (policy === 'OnFailure' && hasSucceeded)) return hasSucceeded;
      this.#update({ lastState: this.status.state!, state: { waiting: { reason: 'CrashLoopBackOff' } } });
      await pause(Math.min(MAX_BACKOFF_MS, RETRY_MS * 2 ** this.#starts));
    }
    return false;
  }

  stop(graceSeconds: number): void {
    this.#stopping.abort();
    this.#terminate(graceSeconds);
  }

  showWaiting(reason: string, message: string): void {
    if (this.status.state?.waiting?.message !== message) this.#update({ state: { waiting: { reason, message } } });
  }

  /** Starts a further process, which ends with the container at the latest. */
  exec(command: readonly string[], stdio: StdioOptions): ChildProcess {
    if (!this.#running) throw new Error(`The container ${this.spec.name} is not running.`);
    if (this.#sandbox.guest?.allows('ExecProcessRequest') === false)
      throw new Error('ExecProcessRequest is blocked by policy');
    const { child, launch } = this.#running;
    const further = launch(command, stdio);
    const killFurther = (): void => void further.kill('SIGKILL');
    child.setMaxListeners(0).once('exit', killFurther);
    return further.once('exit', () => child.off('exit', killFurther));
  }

  #update(change: Partial<V1ContainerStatus>): void {
    Object.assign(this.status, change);
    this.#onChange();
  }

  #terminate(graceSeconds: number): void {
    const child = this.#running?.child;
    if (child?.kill('SIGTERM')) setTimeout(() => child.kill('SIGKILL'), graceSeconds * 1_000).unref();
  }

  /** Returns the exit code. If the container can't start yet, its status says why. */
  async #runOnce(): Promise<number | undefined> {
    try {
      const refusal = await this.#sandbox.guest?.refusalOf(this.spec.name, variablesOf(this.#sandbox, this.spec));
      if (this.#stopping.signal.aborted) return undefined;
      if (refusal !== undefined) return this.#failToStart(refusal);
      const image = findImage(this.#sandbox.node.folder, this.spec.image);
      if (image) return this.#supervise(this.#start(image));
      this.showWaiting('ErrImageNeverPull', `The image ${this.spec.image} is not loaded.`);
    } catch (error) {
      this.showWaiting('CreateContainerConfigError', messageOf(error));
    }
    return undefined;
  }

  #failToStart(message: string): number {
    const containerID = 'unstarted://';
    const terminated = { containerID, exitCode: START_ERROR, reason: 'StartError', message, finishedAt: new Date() };
    this.#sandbox.warn('Failed', `Error: ${message}`);
    this.#update({ containerID, restartCount: this.#starts++, state: { terminated } });
    return START_ERROR;
  }

  #start(image: LoadedImage): ChildProcess {
    const { command = image.config.entrypoint, args } = this.spec;
    const imageArgs = this.spec.command ? undefined : image.config.args;
    const launch = launcherOf(this.#sandbox, this.spec, image);
    rmSync(terminationLog(this.#sandbox, this.spec), { force: true });
    rmSync(this.logFile(this.#starts - 2), { force: true });
    const log = openSync(this.logFile(this.#starts), 'a');
    try {
      const child = launch([...command, ...(args ?? imageArgs ?? [])], ['ignore', log, log]);
      this.#running = { launch, child };
      return child;
    } finally {
      closeSync(log);
    }
  }

  /** Probes the process until it ends, and returns its exit code. */
  async #supervise(child: ChildProcess): Promise<number> {
    const startedAt = new Date();
    const containerID = `process://${child.pid}`;
    this.#update({ containerID, restartCount: this.#starts++, state: { running: { startedAt } } });
    const ended = new AbortController();
    runProbes({
      spec: this.spec,
      signal: ended.signal,
      socketOf: (port) => this.#sandbox.socketOf(port),
      report: (change) => this.#update(change),
      restart: () => this.#terminate(this.#sandbox.spec.terminationGracePeriodSeconds),
    }).catch(console.error);

    const exitCode = await exitCodeOf(child);
    ended.abort();
    this.#running = undefined;
    const reason = exitCode === 0 ? 'Completed' : 'Error';
    const message = this.#terminationMessage(exitCode);
    const terminated = { containerID, exitCode, reason, message, startedAt, finishedAt: new Date() };
    this.#update({ started: false, ready: false, state: { terminated } });
    return exitCode;
  }

  #terminationMessage(exitCode: number): string {
    const { guest } = this.#sandbox;
    const isSent =
      !guest || (guest.allows('GetDiagnosticDataRequest') && this.spec.terminationMessagePolicy === 'File');
    const written = isSent ? endOf(terminationLog(this.#sandbox, this.spec)) : '';
    const fallsBack = exitCode !== 0 && this.spec.terminationMessagePolicy === 'FallbackToLogsOnError';
    return written === '' && fallsBack && !this.isLogHidden ? endOf(this.logFile(this.status.restartCount)) : written;
  }
}
