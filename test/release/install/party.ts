/** Somebody at a site, with one shell in a copy of the release, and an empty home. */
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import { run } from '../../../tools/scripts/host/run.ts';
import { ensureHelm, ensureKubectl } from '../../../tools/cluster/cluster.ts';
import type { Site } from '../../../tools/cluster/sites/site.ts';
import { registryUser } from './registry.ts';

const SCRIPT_MS = 20 * 60_000;

export class Party implements Disposable {
  readonly name: string;
  readonly site: Site;
  readonly folder: string;
  readonly #shell: ChildProcess;
  readonly #output: Interface;
  readonly #lines: AsyncIterator<string, undefined>;
  private constructor(name: string, site: Site, folder: string, shell: ChildProcess) {
    this.name = name;
    this.site = site;
    this.folder = folder;
    this.#shell = shell;
    this.#output = createInterface({ input: shell.stdout! });
    this.#lines = this.#output[Symbol.asyncIterator]();
  }

  static async at(site: Site, release: string, home: string): Promise<Party> {
    const bin = join(home, 'tools');
    const copy = join(home, 'release');
    mkdirSync(bin, { recursive: true });
    await run('cp', ['--recursive', '--symbolic-link', release, copy]);
    symlinkSync(await ensureKubectl(), join(bin, 'kubectl'));
    symlinkSync(await ensureHelm(), join(bin, 'helm'));
    const registry = await registryUser(home);
    const name = basename(home);
    const env = { ...registry, PATH: `${bin}:${registry['PATH']}`, KUBECONFIG: site.kubeconfig, NAME: name };
    const party = new Party(name, site, copy, site.nodes[0].start(['bash'], ['pipe', 'pipe', 'inherit'], env));
    await party.run(`trap 'jobs -p | xargs -r kill' EXIT; set -euo pipefail; cd '${copy}'`);
    // A person can go on where the trial's last script has ended.
    const again = `env -i TERM="$TERM" bash -c '. "${home}/variables"; cd "${copy}"; exec bash "$@"' bash "$@"`;
    writeFileSync(join(home, 'shell'), `#!/bin/sh\nexec ${site.nodes[0].entering.join(' ')} ${again}\n`, {
      mode: 0o755,
    });
    return party;
  }

  /** Shows a script and what it prints, and returns the latter. A failing command throws. */
  async run(script: string): Promise<string> {
    process.stdout.write(script.trim().replace(/^/gm, `${this.name}$ `) + '\n');
    const end = randomUUID();
    this.#shell.stdin!.write(`{\n${script}\n} < /dev/null\nexport -p > ~/variables; echo; echo ${end}\n`);
    const limit = setTimeout(() => this.#output.close(), SCRIPT_MS).unref();
    const printed: string[] = [];
    for (;;) {
      const { value: line } = await this.#lines.next();
      if (line === undefined) throw new Error(`a command of the last script at ${this.name} failed, or hangs`);
      if (line === end) break;
      printed.push(line);
      if (line !== '') process.stdout.write(`${line}\n`);
    }
    clearTimeout(limit);
    return printed.join('\n').trim();
  }
  /** Runs a command that prints JSON, and doesn't show that. */
  async json<T>(command: string): Promise<T> {
    await this.run(`${command} > printed.json`);
    return JSON.parse(readFileSync(join(this.folder, 'printed.json'), 'utf8')) as T;
  }
  [Symbol.dispose](): void {
    this.#shell.stdin!.end();
  }
}
