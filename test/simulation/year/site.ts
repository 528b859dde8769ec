/**
 * A hospital in a simulated year. It runs the Vault's whole program on folders that stand for its
 * volumes, and real sidecars and executors. This class does the work of its agent and kubelet.
 */
import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import {
  backupsOf,
  RESTORE_BACKUP,
  RESTORE_REQUEST,
  tableNotices,
  TablesReport,
  VaultSpec,
  type Vault,
} from '@scs/protocol/resources';
import { isSliceDue } from '@scs/protocol/rules';
import { mayAggregate } from '@scs/protocol/task';
import { actorKey, digestOf } from '@scs/protocol/testing/keys.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import type { HealthReply } from '@scs/proto';
import type { WorldGroup } from '@scs/proto/testing/group.ts';
import { vaultClient } from '@scs/proto/testing/parties.ts';
import { errorCode, sleep } from '@scs/runtime';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { startEnclave, type Executor, type TestEnclave } from '@scs/enclave-sidecar/testing/enclave.ts';
import { realExecutor } from '@scs/executor/testing/real-executor.ts';
import { withUnsupplied } from '@scs/operator/internal/agent/vaults/offered-fields.ts';
import { restorableCondition } from '@scs/operator/internal/agent/vaults/restorable.ts';
import { callAdminSocket, importFrom } from '@scs/vault/internal/admin/client.ts';
import type { AdminOutcome } from '@scs/vault/internal/admin/outcome.ts';
import { readConfig, readEnvironment } from '@scs/vault/internal/config.ts';
import type { LostReport } from '@scs/vault/internal/import/missing.ts';
import { serve } from '@scs/vault/internal/serving-process.ts';
import { httpfsExtension } from '../../../vault/scripts/fetch-extensions.ts';
import { Declared } from './declared.ts';
import type { YearMasters } from './masters.ts';
import { exportOf, PATIENTS, TABLE } from './patients.ts';

const POLL_MS = 50;
const HOUR_MS = 3_600_000;

const succeeded = (outcome: AdminOutcome): Extract<AdminOutcome, { ok: true }> => {
  if (!outcome.ok) throw new Error(`${outcome.code}: ${outcome.message}`);
  return outcome;
};

interface PatientFile {
  readonly text: string;
  readonly replace?: 'all';
}

export class Site {
  readonly name: string;
  readonly vault: string;
  spec: VaultSpec;
  readonly declared = new Declared(PATIENTS);
  readonly columns: string[] = [];
  /** The exact sums of each run of the executor, before the noise, by task. */
  readonly computed = new Map<string, (readonly string[])[]>();
  /** With false, the pods of slices stay pending. Aggregators run through every fault. */
  startsSlices = true;
  /** The Vault's last word: its health, or the error with which it ended. */
  said = { reason: 'Stopped', message: '' };
  #health: HealthReply | undefined;
  #address = '';
  #process: { readonly stop: AbortController; readonly ended: Promise<void> } | undefined;
  readonly #pods = new Map<string, Promise<TestEnclave>>();
  /** The owner keeps each file that it has imported, by name. */
  readonly #files = new Map<string, PatientFile>();
  readonly #group: WorldGroup;
  readonly #masters: YearMasters;
  readonly #folder: string;

  constructor(name: string, spec: unknown, group: WorldGroup, masters: YearMasters, folder: string) {
    this.name = name;
    this.vault = `${name}/hospital`;
    this.spec = VaultSpec.parse(spec);
    this.#group = group;
    this.#masters = masters;
    this.#folder = folder;
    for (const volume of ['data', 'journal', 'backups', 'import']) mkdirSync(this.at(volume), { recursive: true });
    writeFileSync(this.at('key'), digestOf(`secret of ${name}`));
  }

  at(name: string): string {
    return join(this.#folder, name);
  }

  get backups(): VaultSpec['backup'] {
    return backupsOf(this.spec);
  }

  #writeManifest(): void {
    this.declared.submitters = [this.spec.actors].flat();
    writeFileSync(this.at('spec.json'), JSON.stringify(this.spec));
  }

  /** Returns once the Vault serves, waits for its owner, or has ended with an error. */
  async start(): Promise<void> {
    await this.stop();
    this.#address = `127.0.0.1:${await freePort()}`;
    this.#writeManifest();
    const environment = readEnvironment({
      ...this.#group.environmentOf(this.name, this.#folder),
      SCS_VAULT: this.vault,
      SCS_VAULT_SPEC: this.at('spec.json'),
      SCS_DATA: this.at('data'),
      SCS_DATA_KEY: this.at('key'),
      SCS_SCRATCH: this.at('scratch'),
      SCS_JOURNAL: this.at('journal'),
      SCS_BACKUP: this.at('backups'),
      SCS_IMPORT: this.at('import'),
      SCS_HTTPFS: await httpfsExtension(),
      SCS_LISTEN: this.#address,
      SCS_THREADS: '1',
      SCS_LOG_LEVEL: process.env['SCS_TEST_LOG'] ? 'info' : 'fatal',
    });
    const stop = new AbortController();
    this.said = { reason: 'Opening', message: '' };
    const ended = serve(readConfig(environment), stop.signal).catch((error: unknown) => {
      this.said = { reason: errorCode(error), message: String(error) };
    });
    this.#process = { stop, ended };
    await this.#leave('Opening', 'Importing');
  }

  async stop(): Promise<void> {
    const running = this.#process;
    // A real process would end with its backup, and here that would go on beside the next start.
    if (running && this.backups && this.#health?.ready && this.said === this.#health && this.#isBackupDue())
      await this.must('backup');
    this.#process = undefined;
    await this.#endPods((key) => key.startsWith('slice'));
    running?.stop.abort();
    await running?.ended;
  }

  #isBackupDue(): boolean {
    const last = Date.parse(this.#health?.lastBackupTime ?? '') || 0;
    return Date.now() - last >= HOUR_MS * this.backups!.everyHours;
  }

  async #leave(...reasons: string[]): Promise<void> {
    do {
      await sleep(POLL_MS);
      const client = vaultClient(this.#group, { vault: this.vault, address: this.#address });
      const health = await client.health({}, { timeoutMs: 60_000 }).catch(() => undefined);
      client.close();
      this.#health = health ?? this.#health;
      this.said = health ?? this.said;
    } while (reasons.includes(this.said.reason));
    this.#masters.changed();
  }

  get #tables(): TablesReport {
    return TablesReport.parse(JSON.parse(this.#health!.tables));
  }

  /** Tells the masters of a new or changed offer. */
  async register(): Promise<void> {
    await this.#leave();
    const { publicKey, noiseKeyCommitment, journalSequence: sequence, journalHead: head } = this.#health!;
    const { actors, sizeBand } = this.spec;
    const domains = withUnsupplied(this.spec.domains, this.#tables.unsupplied);
    const revision = (this.#masters.world.state.get('vault', this.vault)?.revision ?? 0) + 1;
    const offer = { publicKey, noiseKeyCommitment, domains, actors, sizeBand, revision, journal: { sequence, head } };
    const fault = this.#masters.decide(registerCommand(this.#group, anOffer(this.vault, offer)));
    if (fault) throw new Error(fault.message);
  }

  /** The owner changes the manifest, and so the Vault restarts. */
  async apply(change: Partial<VaultSpec>): Promise<void> {
    this.spec = { ...this.spec, ...change };
    await this.start();
    await this.register();
  }

  /** The changed manifest reaches the running Vault, but no new pod starts and no offer is made. */
  async applyWithoutRollout(spec: VaultSpec): Promise<void> {
    this.spec = spec;
    this.#writeManifest();
    await this.#leave();
  }

  /** Runs one of the owner's commands. */
  async command(verb: string, body: object = {}): Promise<AdminOutcome> {
    return callAdminSocket(this.at('data'), verb, { body: JSON.stringify(body) });
  }
  async must(verb: string, body?: object): Promise<Extract<AdminOutcome, { ok: true }>> {
    return succeeded(await this.command(verb, body));
  }

  async importAll(): Promise<void> {
    await this.#importNew({ text: exportOf(this.declared.patients, this.columns), replace: 'all' });
  }
  /** Imports a file that has only the new patients, and returns its name. */
  enrol(count: number): Promise<string> {
    const first = this.declared.patients;
    this.declared.patients += count;
    return this.#importNew({ text: exportOf(first + count, this.columns, first) });
  }
  async #importNew(file: PatientFile): Promise<string> {
    const name = `patients-${this.#files.size + 1}.csv`;
    this.#files.set(name, file);
    await this.importFile(name);
    return name;
  }
  async importFile(name: string): Promise<void> {
    const { text, replace } = this.#files.get(name)!;
    const query = { domain: TABLE, format: 'csv', name, replace, grant: 'analytics', basis: 'The study was approved.' };
    const input = Readable.from([Buffer.from(text)]);
    succeeded(await importFrom({ data: this.at('data'), kind: 'records', query, input, say: () => undefined }));
    await this.#leave('Importing');
  }

  async missingImports(): Promise<LostReport[]> {
    const lines: string[] = [];
    succeeded(await callAdminSocket(this.at('data'), 'imports', { say: (line) => lines.push(line) }));
    return lines
      .map((line) => JSON.parse(line) as LostReport)
      .filter(({ kind, lost }) => kind === 'lost' && !lost.waived);
  }
  async waive(which: string): Promise<void> {
    succeeded(await callAdminSocket(this.at('data'), 'waive', { query: { which } }));
  }

  /** Exports the consents to the import volume, and returns once the Vault has read its sources. */
  readConsents(text: string): Promise<AdminOutcome> {
    const path = this.at('import/consents.csv');
    const anHourAgo = new Date(Date.now() - HOUR_MS);
    writeFileSync(path, text);
    utimesSync(path, anHourAgo, anHourAgo);
    return this.command('sources');
  }

  /** Answers the plugin's request for the Vault's object. A patch may ask for a restore. */
  object(patch: unknown): object {
    const { [RESTORE_REQUEST]: request, [RESTORE_BACKUP]: backup } =
      (patch as Vault | undefined)?.metadata.annotations ?? {};
    if (patch) rmSync(this.at('restore.json'), { force: true });
    if (request) {
      writeFileSync(this.at('restore.json'), JSON.stringify({ request, backup }));
      void this.start();
    }
    const { reason, message } = this.said;
    const ready = { type: 'Ready', status: reason === 'Serving' ? 'True' : 'False', reason, message };
    const vault = { metadata: { namespace: this.name, name: 'hospital' }, spec: this.spec } as Vault;
    const restorable = restorableCondition({ vault, ready, hasJournalCopy: true, health: undefined });
    const notices = tableNotices(this.#tables, this.vault).map((notice) => ({ ...notice, status: 'False' }));
    const conditions = [ready, restorable, ...notices].map((condition) => ({ ...condition, lastTransitionTime: '' }));
    const isOpen = !['Opening', 'Importing'].includes(reason);
    const lastRestore: unknown = isOpen && this.#health?.lastRestore ? JSON.parse(this.#health.lastRestore) : undefined;
    return { ...vault, status: { conditions, lastRestore } };
  }

  /** Keeps a pod for each slice and aggregator that a task needs here. */
  async runPods(signal: AbortSignal): Promise<void> {
    for await (const _ of this.#masters.changes(signal)) {
      const dispatched = this.#masters.running.filter(({ state, envelope }) => state === 'dispatched' && envelope);
      for (const task of dispatched) {
        const hasPart = task.parts.some(({ vault, state }) => vault === this.vault && state !== 'absent');
        const serves = this.startsSlices && this.#process !== undefined && this.said.reason !== 'Opening';
        if (hasPart && serves && isSliceDue(task, this.vault)) this.#startPod('slice', task.uid);
        if (mayAggregate(task, actorKey(this.name).address)) this.#startPod('aggregator', task.uid);
      }
      await this.#endPods((key) => !dispatched.some(({ uid }) => key.endsWith(uid)));
    }
    await this.#endPods(() => true);
  }

  #startPod(role: 'slice' | 'aggregator', task: string): void {
    const key = `${role}/${task}`;
    if (this.#pods.has(key)) return;
    const vault = { vault: this.vault, address: this.#address };
    const pod = role === 'slice' ? { role, vault, executor: this.#executor(task) } : { role, enterprise: this.name };
    this.#pods.set(key, startEnclave(this.#group, { ...pod, task, masters: this.#masters }));
  }

  async #endPods(isChosen: (key: string) => boolean): Promise<void> {
    const ending = [...this.#pods].filter(([key]) => isChosen(key));
    for (const [key] of ending) this.#pods.delete(key);
    await Promise.all(ending.map(async ([, pod]) => (await pod).stop()));
  }

  #executor(task: string): Executor {
    return (sidecar, signal) => {
      const finish: typeof sidecar.finish = (result, options) => {
        this.computed.set(task, [...(this.computed.get(task) ?? []), result.cells ?? []]);
        return sidecar.finish(result, options);
      };
      return realExecutor()({ ...sidecar, finish }, signal);
    };
  }
}
