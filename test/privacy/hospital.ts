/**
 * A pilot's hospital with made-up patients in the tables of examples/hospitals. Its Vault, sidecar
 * and executor are real, and a test can read a count before its noise.
 */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Catalogue } from '@scs/protocol/catalogue';
import { decodeSignedPlan, givesRows, isJoin, outputVectors, unitsOf } from '@scs/protocol/sql';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import { aPilot } from '@scs/protocol/testing/pilot.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { WorldGroup } from '@scs/proto/testing/group.ts';
import { certify } from '@scs/proto/testing/parties.ts';
import { loadPostgres } from '@scs/client/postgres';
import { plannedForApproval } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import { startEnclave } from '@scs/enclave-sidecar/testing/enclave.ts';
import { runPlan } from '@scs/executor/internal/run-plan.ts';
import { realExecutor } from '@scs/executor/testing/real-executor.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import { Approvals } from '@scs/vault/internal/permissions/approvals.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { aGroupForAllClasses, OTHERS, OURS } from '@scs/vault/testing/a-group.ts';
import { serveVault } from '@scs/vault/testing/a-server.ts';
import { aStore } from '@scs/vault/testing/store-for-test.ts';

const TABLE_FILE = readFileSync(new URL('../../examples/hospitals/tables.yaml', import.meta.url), 'utf8');
const TABLES = ['study.patient', 'study.prescription', 'study.diagnosis'];

/** `edit` changes the text of the table file. */
export const hospitalTables = (edit = (text: string) => text): Catalogue =>
  withTableFile(edit(TABLE_FILE), 'tables.yaml', 'CatalogueInvalid', aCatalogue());

export interface Patient {
  readonly name: string;
  readonly died?: boolean;
  readonly drug?: string;
}

export const patients = (count: number, prefix: string, traits: Omit<Patient, 'name'> = {}): Patient[] =>
  Array.from({ length: count }, (_, i) => ({ name: `${prefix}-${i}`, ...traits }));

/** Each patient has one prescription, and consents to training. */
const admit = async (store: VaultStore, people: readonly Patient[]): Promise<void> => {
  const csv = async (name: string, header: string, cells: (patient: Patient) => string) => {
    const path = join(store.folders.incoming, `${name}.csv`);
    await writeFile(path, [`subject,${header}`, ...people.map((one) => `${one.name},${cells(one)}`)].join('\n'));
    return { path, format: 'csv' as const };
  };
  const mapping = { subject: 'subject', producerColumn: 'producer', attributes: [], unmatched: 'refuse' as const };
  const load: (...file: Parameters<typeof csv>) => Promise<unknown> = async (table, header, cells) =>
    importRecords(store, table, await csv(table, header, cells), () => undefined, { mapping });
  await load(
    'study.patient',
    'sex,age,smoker,creatinine,enrolled,follow_up,died',
    ({ died = false }) => `F,60,false,1.10,2021-03-01,365,${died}`,
  );
  await load('study.prescription', 'drug,started', ({ drug = 'insulin' }) => `${drug},2021-03-01`);
  const consents = await csv('consents', 'usage,state,time', () => 'training,granted,2024-01-01T00:00:00Z');
  await importConsents(store, consents, Date.now(), () => undefined);
};

export const plannedText = async (text: string, catalogue = hospitalTables()) =>
  plannedForApproval({ text, name: 'report.sql' }, {}, catalogue, await loadPostgres())!;

export const aHospital = async (people: readonly Patient[], manifest: object = {}) => {
  const catalogue = hospitalTables();
  const { store } = await aStore({ vault: OURS, catalogue, domains: TABLES });
  await admit(store, people);
  const parties = await certify(aPilot({ catalogue }));
  const made = aGroupForAllClasses(store, parties.genesis, { programs: { allow: 'none' }, ...manifest }, TABLES);
  const approvals = await Approvals.open(store, made.context.manifest, Date.now);
  const context = { ...made.context, approvals, log: silent };
  const group = await new WorldGroup(parties, made.masters).serve();
  onTestFinished(() => group[Symbol.asyncDispose]());
  const vault = group.use(await serveVault(group, context, { drainMs: 0 }));
  const { world } = group;

  const firstCellOf = async (task: string): Promise<number> => {
    let cell = NaN;
    const executor = realExecutor(async (plan, files, limits) => {
      const outcome = await runPlan(plan, files, { ...limits, threads: 1 });
      if (outcome.ok) cell = Number(outcome.value.cells[0]);
      return outcome;
    });
    world.aggregatorReady(task);
    await using slice = await startEnclave(group, { task, role: 'slice', vault, executor });
    await Promise.race([group.until(() => world.vaultsIn(task, 'released').includes(OURS)), slice.failed]);
    return cell;
  };

  /** Runs a statement of one count. Returns it without noise, or the code of a refusal. */
  const exactCount = async ({ sql, sqlPlan }: { sql: string; sqlPlan: string }): Promise<number | string> => {
    const plan = decodeSignedPlan(sqlPlan);
    if (isJoin(plan) || givesRows(plan)) throw new Error('the plan is no report of one Vault');
    const uid = world.submit(aTask().sql(plan).with({ sql }).usage('training').epsilon('0.05'));
    await new TaskFollower(context).reconcile(world.task(uid));
    const refusal = world.task(uid).parts.find((part) => part.vault === OURS)?.refusal;
    if (refusal) return refusal.code;
    world.answer(uid, OTHERS);
    world.ready(uid, OTHERS);
    return (await firstCellOf(uid)) / 2 ** unitsOf(outputVectors(plan)[0]!.length).shift;
  };
  return { store, context, approvals, exactCount };
};
