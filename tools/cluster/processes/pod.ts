/** Runs a pod's containers in a kubelet's order, and gives the pod's status. */
import { rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { V1PodCondition, V1PodStatus } from '@kubernetes/client-node';
import { Container, messageOf, RETRY_MS } from './container.ts';
import { NODE_ADDRESS } from './layout.ts';
import type { Sandbox } from './sandbox.ts';

/** A kubelet waits about 12 seconds before it tries a sandbox again. */
const BOOT_RETRY_MS = 3_000;

/** A sidecar is an init container that runs until the pod's other containers have ended. */
const isSidecar = ({ spec }: Container): boolean => spec.restartPolicy === 'Always';

export class Pod {
  readonly sandbox: Sandbox;
  readonly #initContainers: readonly Container[];
  readonly #containers: readonly Container[];
  readonly #onChange: () => void;
  readonly #startTime = new Date();
  readonly #conditions = new Map<string, V1PodCondition>();
  readonly #sidecarRuns: Promise<unknown>[] = [];
  #hasSandbox = false;
  #isInitialized = false;
  #isOverdue = false;
  /** It is set once the pod is stopping. */
  #killAtMs: number | undefined;
  #finalPhase: 'Succeeded' | 'Failed' | undefined;

  constructor(sandbox: Sandbox, onChange: () => void) {
    this.sandbox = sandbox;
    this.#onChange = onChange;
    this.#initContainers = sandbox.spec.initContainers.map((spec) => new Container(sandbox, spec, onChange));
    this.#containers = sandbox.spec.containers.map((spec) => new Container(sandbox, spec, onChange));
  }

  container(name: string): Container | undefined {
    return this.#all().find(({ spec }) => spec.name === name);
  }

  async run(): Promise<void> {
    const { restartPolicy, terminationGracePeriodSeconds } = this.sandbox.spec;
    const deadline = this.#stopAtDeadline();
    await this.#prepareSandbox();
    await this.#bootSandbox();
    this.#isInitialized = await this.#initialize();
    const runs = this.#isInitialized ? this.#containers.map((container) => container.run(restartPolicy)) : [];
    const hasSucceeded = (await Promise.all(runs)).every(Boolean) && this.#isInitialized;
    clearTimeout(deadline);

    this.stop(terminationGracePeriodSeconds);
    for (const container of this.#initContainers) container.stop(Math.max(0, this.#killAtMs! - Date.now()) / 1_000);
    await Promise.all(this.#sidecarRuns);
    this.sandbox.close();
    this.#finalPhase = hasSucceeded && !this.#isOverdue ? 'Succeeded' : 'Failed';
    this.#onChange();
  }

  /** A later call can only shorten the grace period. */
  stop(graceSeconds: number): void {
    const killAtMs = Date.now() + graceSeconds * 1_000;
    if (this.#killAtMs !== undefined && this.#killAtMs <= killAtMs) return;
    this.#killAtMs = killAtMs;
    for (const container of this.#all()) if (!isSidecar(container)) container.stop(graceSeconds);
  }

  removeFiles(): void {
    rmSync(this.sandbox.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  status(): V1PodStatus {
    const serving = [...this.#initContainers.filter(isSidecar), ...this.#containers];
    const isReady = serving.every(({ status }) => status.ready);
    const haveAllRun = this.#containers.every(({ status }) => status.containerID !== undefined);
    return {
      phase: this.#finalPhase ?? (haveAllRun ? 'Running' : 'Pending'),
      ...(this.#isOverdue && { reason: 'DeadlineExceeded' }),
      hostIP: NODE_ADDRESS,
      podIP: this.sandbox.address,
      startTime: this.#startTime,
      conditions: [
        this.#condition('PodReadyToStartContainers', this.#hasSandbox),
        this.#condition('Initialized', this.#isInitialized),
        this.#condition('ContainersReady', isReady),
        this.#condition('Ready', isReady),
      ],
      initContainerStatuses: this.#initContainers.map(({ status }) => status),
      containerStatuses: this.#containers.map(({ status }) => status),
    };
  }

  #all(): Container[] {
    return [...this.#initContainers, ...this.#containers];
  }

  #isStopping(): boolean {
    return this.#killAtMs !== undefined;
  }

  #condition(type: string, holds: boolean): V1PodCondition {
    const status = holds ? 'True' : 'False';
    if (this.#conditions.get(type)?.status !== status)
      this.#conditions.set(type, { type, status, lastTransitionTime: new Date() });
    return this.#conditions.get(type)!;
  }

  #stopAtDeadline(): NodeJS.Timeout | undefined {
    const { activeDeadlineSeconds, terminationGracePeriodSeconds } = this.sandbox.spec;
    if (activeDeadlineSeconds === undefined) return undefined;
    return setTimeout(() => {
      this.#isOverdue = true;
      this.stop(terminationGracePeriodSeconds);
    }, activeDeadlineSeconds * 1_000);
  }

  async #prepareSandbox(): Promise<void> {
    while (!this.#isStopping()) {
      try {
        return await this.sandbox.prepare();
      } catch (error) {
        for (const container of this.#all()) container.showWaiting('ContainerCreating', messageOf(error));
        await delay(RETRY_MS);
      }
    }
  }

  /** As on a kubelet, only an event says why a sandbox does not start. */
  async #bootSandbox(): Promise<void> {
    if (this.sandbox.spec.runtimeClassName) this.#onChange();
    while (!this.#isStopping() && !this.#hasSandbox) {
      try {
        await this.sandbox.boot();
        this.#hasSandbox = true;
      } catch (error) {
        const cause = `rpc error: code = Unknown desc = ${messageOf(error)}`;
        this.sandbox.warn('FailedCreatePodSandBox', `Failed to create pod sandbox: ${cause}`);
        await delay(BOOT_RETRY_MS);
      }
    }
  }

  /** Runs the init containers in turn, and says whether the others may start. */
  async #initialize(): Promise<boolean> {
    const policy = this.sandbox.spec.restartPolicy === 'Never' ? 'Never' : 'OnFailure';
    for (const container of this.#initContainers) {
      if (this.#isStopping()) return false;
      if (isSidecar(container)) await this.#startSidecar(container);
      else if (!(await container.run(policy))) return false;
    }
    return !this.#isStopping();
  }

  async #startSidecar(container: Container): Promise<void> {
    this.#sidecarRuns.push(container.run('Always'));
    while (!container.status.started && !this.#isStopping()) await delay(RETRY_MS);
  }
}
