/** A pod's sidecar and executor as processes, over a socket in memory-backed scratch. */
import { spawn, type ChildProcess } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Genesis } from '@scs/protocol/governance';
import type { ServingVault } from './serving-vault.ts';

const repository = resolve(import.meta.dirname, '..', '..');
export interface Programs {
  readonly sidecar: string;
  readonly executor: string;
}
export const SOURCES: Programs = {
  sidecar: join(repository, 'enclave-sidecar', 'src', 'main.ts'),
  executor: join(repository, 'executor', 'src', 'main.ts'),
};

/** The policy allows the sidecar that is started here. */
export const allowing = (genesis: Genesis, { sidecar }: Programs = SOURCES): Genesis => {
  const measurements = [...genesis.policy.enclave.measurements, hash('sha384', readFileSync(sidecar), 'hex')];
  return { ...genesis, policy: { ...genesis.policy, enclave: { ...genesis.policy.enclave, measurements } } };
};

export class PodOfProcesses implements AsyncDisposable {
  readonly processes: ChildProcess[] = [];
  /** Rejects when a process fails, and never resolves. */
  readonly failed: Promise<never>;
  readonly #failure = Promise.withResolvers<never>();
  readonly #environment: Record<string, string>;
  readonly #programs: Programs;
  #output = '';
  #heard = Promise.withResolvers<void>();

  /** Starts the sidecar. */
  constructor(vault: ServingVault, task: string, role: 'slice' | 'helper', programs = SOURCES) {
    const scratch = mkdtempSync(join(vault.memory, 'pod-'));
    this.#programs = programs;
    this.#environment = {
      SCS_THREADS: '1',
      ...vault.environment,
      SCS_TASK: task,
      SCS_ROLE: role,
      SCS_SCRATCH: scratch,
      SCS_SOCKET: join(scratch, 'enclave.sock'),
      SCS_TERMINATION_LOG: join(scratch, 'termination'),
    };
    this.failed = this.#failure.promise;
    this.failed.catch(() => undefined);
    this.#start(programs.sidecar);
  }
  startExecutor(): this {
    this.#start(this.#programs.executor);
    return this;
  }

  #start(program: string): void {
    const { PATH, NODE_COMPILE_CACHE } = process.env;
    const env = { PATH, NODE_COMPILE_CACHE, ...this.#environment };
    const child = spawn(process.execPath, [program], { env, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => {
        this.#output += chunk.toString();
        this.#heard.resolve();
        this.#heard = Promise.withResolvers();
      });
    child.on('exit', (code) => {
      if (code) this.#failure.reject(new Error(`${program} ended with ${code}:\n${this.#output}`));
    });
    this.processes.push(child);
  }

  /** How often the processes have logged the text. */
  count(text: string): number {
    return this.#output.split(text).length - 1;
  }
  async says(text: string, times = 1): Promise<void> {
    while (this.count(text) < times) await Promise.race([this.#heard.promise, this.failed]);
  }

  /** Kills both processes. */
  async [Symbol.asyncDispose](): Promise<void> {
    const running = this.processes.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(running.map((child) => (child.kill('SIGKILL'), once(child, 'exit'))));
  }
}
