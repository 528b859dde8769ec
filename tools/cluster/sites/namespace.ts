/** A network namespace without a name or a way out. It ends with the last process in it. */
import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { run } from '../../scripts/host/run.ts';

const entering = (pid: number): string[] => ['nsenter', `--target=${pid}`, '--net'];

export class Namespace implements Disposable {
  readonly pid: number;
  readonly #children: ChildProcess[];
  private constructor(holder: ChildProcess) {
    this.pid = holder.pid!;
    this.#children = [holder];
  }

  static async make(): Promise<Namespace> {
    // The empty line reports that the set-up is done. `cat` then waits on its input, which keeps
    // the namespace alive.
    const script = 'ip link set lo up && echo 1 > /proc/sys/net/ipv4/ip_forward && echo && exec cat';
    const holder = spawn('unshare', ['--net', 'sh', '-c', script], { stdio: ['pipe', 'pipe', 'inherit'] });
    await once(holder.stdout, 'readable');
    if (holder.stdout.read() === null) throw new Error('a network namespace needs root');
    return new Namespace(holder);
  }

  /** The words that put a command into this namespace. */
  get entering(): string[] {
    return entering(this.pid);
  }
  run(...command: readonly string[]): Promise<string> {
    return runBeside(this.pid, ...command);
  }
  /** Runs each line as the arguments of `ip`. */
  async ip(...lines: readonly string[]): Promise<void> {
    await run('env', [...this.entering, 'ip', '-batch', '-'], { input: lines.join('\n') });
  }
  /** Starts a program that ends with this object, or with this process. */
  start(command: readonly string[], stdio: StdioOptions, env = process.env): ChildProcess {
    const child = spawn('setpriv', ['--pdeathsig=KILL', ...this.entering, ...command], { stdio, env });
    this.#children.push(child);
    return child;
  }
  [Symbol.dispose](): void {
    for (const child of this.#children) child.kill('SIGKILL');
  }
}

/** Runs a command in the network namespace of a process. */
export const runBeside = (pid: number, ...command: readonly string[]): Promise<string> =>
  run('env', [...entering(pid), ...command]);
