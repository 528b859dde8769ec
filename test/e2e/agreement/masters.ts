/** Observes and controls a scenario's three masters: their status table, pods and processes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type GroupSummary, groupLines, type MasterSummary } from '../../../cli/src/masters/status-table.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { signalContainer } from '../../../tools/cluster/containers.ts';
import { healPods, partitionPods } from '../../../tools/cluster/network.ts';
import type { DemoScenario } from '../../../tools/demo/scenario.ts';
import { deletePods, SYSTEM, until, waitForPod } from '../../../tools/demo/system.ts';
import { CLUSTER } from '../names.ts';

export const indexes = [0, 1, 2] as const;
/** The line that `replay` prints for a log that gives the certified state. */
export const REPLAYED = /^ok +\d+ blocks/m;
const MINUTES = 60_000;

export interface MasterRow {
  readonly index: number;
  readonly answers: boolean;
  readonly height: number;
  readonly primary: boolean;
  readonly condition: string;
}
export interface MastersTable {
  readonly rows: readonly MasterRow[];
  /** The table as it is printed. */
  readonly text: string;
}
const rowOf = ({ master, condition, primary = false, height = 0 }: MasterSummary): MasterRow => ({
  index: master,
  answers: condition !== 'MasterAway',
  height,
  primary,
  condition,
});
const NOBODY: GroupSummary = { masters: [], links: [], notes: [] };

export class MastersUnderTest {
  readonly #scenario: DemoScenario;
  constructor(scenario: DemoScenario) {
    this.#scenario = scenario;
  }
  async table(): Promise<MastersTable> {
    const { stdout } = await this.#scenario.group.symphonyAs(
      this.#scenario.kubeconfig,
      'masters',
      '-n',
      SYSTEM,
      '-o',
      'json',
    );
    // The API server may be busy.
    const now = stdout === '' ? NOBODY : (JSON.parse(stdout) as GroupSummary);
    return { rows: now.masters.map(rowOf), text: groupLines(now).join('\n') };
  }
  /** Waits until `find` returns a value for the table. A timeout throws with the last table. */
  untilShown<T>(what: string, find: (table: MastersTable) => T | undefined, timeoutMs = 5 * MINUTES): Promise<T> {
    let last = '';
    const look = async (): Promise<T | undefined> => {
      const table = await this.table();
      last = table.text;
      return find(table);
    };
    return until(what, timeoutMs, look, () => Promise.resolve(`\n${last}`));
  }
  /** Waits until all three take part and none lags far behind. */
  untilHealthy(): Promise<MastersTable> {
    return this.untilShown('three masters that take part', (table) => {
      const heights = table.rows.map((row) => row.height);
      const near = Math.max(...heights) - Math.min(...heights) <= 8;
      return table.rows.every((row) => row.condition === 'fine') && table.rows.some((row) => row.primary) && near
        ? table
        : undefined;
    });
  }
  async primary(): Promise<number> {
    return this.untilShown(
      'a primary',
      ({ rows }) => rows.find((row) => row.primary && row.condition === 'fine')?.index,
    );
  }
  podOf(index: number): string {
    return `scs-master-${index}-0`;
  }
  async #field(index: number, path: string): Promise<string> {
    return this.#scenario.kubectl('get', 'pod', '-n', SYSTEM, this.podOf(index), '-o', `jsonpath={${path}}`);
  }
  async signal(index: number, signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): Promise<void> {
    await signalContainer(await this.#field(index, '.status.containerStatuses[0].containerID'), signal, CLUSTER);
  }
  /** Partitions this master from the other two. */
  async cutOff(index: number): Promise<void> {
    const addresses = await Promise.all(indexes.map((i) => this.#field(i, '.status.podIP')));
    await partitionPods(
      addresses[index]!,
      addresses.filter((_, i) => i !== index),
    );
  }
  heal(): Promise<void> {
    return healPods();
  }
  async scale(index: number, replicas: 0 | 1): Promise<void> {
    await this.#scenario.kubectl('scale', '-n', SYSTEM, `statefulset/scs-master-${index}`, `--replicas=${replicas}`);
  }
  /** Waits until its pod has ended by itself. */
  async gone(index: number): Promise<void> {
    await this.#scenario.kubectl('wait', '-n', SYSTEM, `pod/${this.podOf(index)}`, '--for=delete', '--timeout=300s');
  }
  async setImage(index: number, image: string): Promise<void> {
    await this.#scenario.kubectl('set', 'image', '-n', SYSTEM, `statefulset/scs-master-${index}`, `master=${image}`);
    await deletePods(this.#scenario.kubectl, SYSTEM, this.podOf(index));
    await waitForPod(this.#scenario.kubectl, SYSTEM, this.podOf(index));
  }
  /** Restarts masters as a chart upgrade does, and resolves when the old pods are gone. */
  restart(which: readonly number[]): Promise<void> {
    return deletePods(this.#scenario.kubectl, SYSTEM, ...which.map((i) => this.podOf(i)));
  }
  /**
   * Waits until one of these masters has logged the words, in its current or previous container.
   */
  async untilLogged(by: readonly number[], words: string): Promise<void> {
    const log = (index: number, ...more: readonly string[]) =>
      // There may be no previous log, or no pod yet.
      this.#scenario.kubectl('logs', '-n', SYSTEM, this.podOf(index), '--tail=-1', ...more).catch(() => '');
    await until(`a log that says ${words}`, 5 * MINUTES, async () => {
      const logs = await Promise.all(by.flatMap((i) => [log(i), log(i, '--previous')]));
      return logs.some((text) => text.includes(words)) ? true : undefined;
    });
  }
  /** Returns the end of its current and previous log. An unreadable log is empty. */
  async recentLogLines(index: number, lines = 80): Promise<string> {
    const read = (...more: readonly string[]) =>
      this.#scenario.kubectl('logs', '-n', SYSTEM, this.podOf(index), `--tail=${lines}`, ...more).catch(String);
    return `${await read('--previous')}\n-- restarted --\n${await read()}`;
  }

  /** Copies its log from its pod straight into a file, because it may be many megabytes long. */
  async saveLog(index: number, file: string): Promise<void> {
    const line = '"$0" exec -n "$1" "$2" -- /usr/local/bin/node /app/main.mjs log > "$3"';
    await run('sh', ['-c', line, await ensureKubectl(), SYSTEM, this.podOf(index), file], {
      env: { PATH: process.env['PATH'], HOME: process.env['HOME'], KUBECONFIG: this.#scenario.kubeconfig },
    });
  }
  /** Runs `replay` on a master's log (X1). */
  async replayed(index: number): Promise<string> {
    const { group } = this.#scenario;
    const folder = mkdtempSync(join(tmpdir(), 'scs-log-'));
    const file = join(folder, 'log');
    try {
      await this.saveLog(index, file);
      const { stdout, stderr } = await group.trySymphony([
        'masters',
        'replay',
        '-f',
        file,
        '--genesis',
        group.genesisFile,
      ]);
      return stdout + stderr;
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }
}
