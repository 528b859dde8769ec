/**
 * SCS with a world's rows: the real import, planner, masters' check, executor and joiner. The exact sums are read
 * before a slice would clip them or add noise, which no plan or setting of a group can do.
 */
import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { Catalogue } from '@scs/protocol/catalogue';
import { explain } from '@scs/protocol/core';
import {
  DATE_ORIGIN,
  planOfVault,
  RANGE_PARTS,
  STEP_PARTS,
  tablesRead,
  withRecordCap,
  type FitColumn,
  type FitSpec,
  type Plan,
} from '@scs/protocol/plan';
import { resolveTerms, roundPlans } from '@scs/protocol/rules';
import { decodeSignedPlan, formatDay } from '@scs/protocol/sql';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { ScsError } from '@scs/client/errors';
import { placedReport, placementOf, reportQuoteContext, termsOf } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import { temporaryFolder, writeParquet, writeQuery } from '@scs/executor/testing/parquet.ts';
import { withNewestMethod } from '@scs/planner/internal/fit/method.ts';
import { planFit } from '@scs/planner/internal/fit/plan-fit.ts';
import { planAudience } from '@scs/planner/internal/plan-audience.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { planLines } from '@scs/planner/internal/plan-text.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { SqlSource } from '@scs/planner/internal/refusal.ts';
import { fileRecords, LocalGroup, studyPolicy, type FileRecords } from '@scs/trial';
import { valueOf } from '@scs/trial/internal/exact.ts';
import { offersOf } from '@scs/trial/internal/offers.ts';
import type { TrialSnapshot } from '@scs/trial/internal/records.ts';
import { CODE_LIST, MODELS, TODAY } from './givens.ts';
import { keptSnapshot } from './snapshots.ts';
import type { Answer, TextRow } from './oracle.ts';
import { PUBLISHER, type Row, type Table, type World } from './world.ts';

const POLICY = studyPolicy();

const tableFile = ({ name, columns, subject, declarations }: Table, all: readonly Table[]): string => {
  const partners = all.filter((other) => other.subject && other.name < name);
  const joins = partners.length > 0 ? `, joins: [${partners.map((other) => other.name).join(', ')}]` : '';
  const lines = Object.entries(columns).flatMap(([column, { line }]) => (line ? `  ${column}: ${line}` : []));
  const email = subject ? [`  email: { identifier: email${joins} }`] : [];
  return [`table: ${name}`, ...declarations, 'columns:', ...email, ...lines].join('\n');
};

const vaultsOf = ({ name }: Table, { vaults }: World): string[] =>
  vaults.filter((vault) => (vault === PUBLISHER) === name.startsWith('ads'));

const rowsIn = ({ rows, subject }: Table, vault: string): Row[] =>
  rows.filter((row) => !subject || row['vault'] === vault);

/** An import refuses a file without rows. So an empty table gets this row, and loses it afterwards. */
const placeholderOf = ({ columns }: Table): Row => ({
  ...Object.fromEntries(Object.entries(columns).map(([name, { values }]) => [name, values[0]!])),
  subject: 'nobody',
  email: 'nobody@example.org',
});

const removePlaceholders = async ({ tables }: World, { stored }: FileRecords): Promise<void> => {
  for (const { table, vault, path } of stored) {
    if (
      rowsIn(
        tables.find(({ name }) => name === table)!,
        vault,
      ).length > 0
    )
      continue;
    renameSync(await writeQuery(`${path}.empty`, `FROM read_parquet('${path}') LIMIT 0`), path);
  }
};

/** Writes a folder for each Vault, and returns their paths. */
const writeFiles = async (world: World, folder: string): Promise<string[]> => {
  const folderOf = (vault: string): string => join(folder, vault.split('/')[0]!);
  for (const table of world.tables)
    for (const vault of vaultsOf(table, world)) {
      const names = [...(table.subject ? ['subject', 'email'] : []), ...Object.keys(table.columns)];
      const own = rowsIn(table, vault);
      const rows = own.length > 0 ? own : [placeholderOf(table)];
      const headings = names.map((name) => (name === 'subject' ? table.subject! : name));
      const cells = rows.map((row) =>
        Object.fromEntries(names.map((name, i) => [headings[i], row[name] ?? undefined])),
      );
      mkdirSync(folderOf(vault), { recursive: true });
      await writeParquet(join(folderOf(vault), `${table.name.split('.')[1]}.parquet`), {
        columns: headings,
        rows: cells,
      });
    }
  return world.vaults.map(folderOf);
};

const sourceOf = (text: string): SqlSource => ({
  text,
  name: 'statement',
  lookups: new Map([['codes', CODE_LIST]]),
  models: new Map(Object.entries(MODELS)),
});

export type Cell = string | null | { readonly low: number; readonly high: number };

export interface ReportAnswer extends Pick<Answer, 'columns'> {
  readonly rows: readonly (readonly Cell[])[];
  /** Set if the answer says that it left something out, such as the rows beyond a join's limit, or the texts in `(other)`. */
  readonly isMarked: boolean;
}

export interface FitAnswer {
  readonly columns: readonly FitColumn[];
  readonly rows: readonly TextRow[];
}

/** Reads a column's value from the integers that a regression gets. A category has one for each value but the first. */
const ofRegression = ({ values, low, high, step, whole }: FitColumn, integers: number[]): string => {
  if (values) return values[integers.splice(0, values.length - 1).indexOf(1) + 1]!;
  const number = integers.shift()!;
  if (step) return String(((number - 1) / STEP_PARTS) * Number(step));
  return String(whole ? number : Number(low) + (number / RANGE_PARTS) * (Number(high) - Number(low)));
};

/** A predictor gets 0 for NULL, and otherwise the value's place in its list or on its scale. */
const ofPredictor = ({ type, values, low, step }: FitColumn, integers: number[]): string | null => {
  const place = integers.shift()! - 1;
  if (place < 0) return null;
  const number = Number(low) + place * Number(step);
  return values?.[place] ?? (type === 'date' ? formatDay(DATE_ORIGIN + number) : String(number));
};

/** Each method throws ScsError if the statement is refused. */
export class System implements Disposable {
  readonly #world: World;
  readonly #catalogue: Catalogue;
  readonly #records: FileRecords;
  readonly #postgres: Postgres;

  private constructor(world: World, catalogue: Catalogue, records: FileRecords, postgres: Postgres) {
    this.#world = world;
    this.#catalogue = catalogue;
    this.#records = records;
    this.#postgres = postgres;
  }

  static async of(world: World): Promise<System> {
    using folder = temporaryFolder();
    const file = world.tables.map((table) => tableFile(table, world.tables)).join('\n---\n');
    const catalogue = withTableFile(file, 'tables.yaml', 'CatalogueInvalid');
    // The rows have edge values and repeats on purpose.
    const accept = ['missing-codes', 'rows-copied', 'old-versions', 'person-placeholder', 'similar-names'];
    const mappings = [{ settings: { verbatim: true, accept } }];
    const closing = new DisposableStack();
    const records = closing.use(await fileRecords({ data: await writeFiles(world, folder.path), catalogue, mappings }));
    await removePlaceholders(world, records);
    const snapshots = new Map<string, TrialSnapshot>();
    for (const vault of world.vaults) snapshots.set(vault, await keptSnapshot(records, vault, closing));
    const kept = { ...records, snapshots, [Symbol.dispose]: () => closing.dispose() };
    return new System(world, catalogue, kept, await loadPostgres());
  }

  async report(text: string): Promise<ReportAnswer> {
    const offers = offersOf(this.#records.vaults(), this.#catalogue, POLICY);
    const planned = planReport(sourceOf(text), this.#catalogue, this.#postgres, TODAY);
    if (!planned.table) throw new ScsError('SqlUnknownName', 'The statement reads no table.');
    const report = await placedReport(planned, await placementOf(planned, offers, POLICY), this.#catalogue);
    const context = await reportQuoteContext(report, POLICY, termsOf({}, undefined, report), offers);
    const vaults = context.vaults.map(({ vault }) => {
      const { tables } = this.#records.vaults().find((one) => one.vault === vault)!;
      // A Vault of a join stands on one side, whatever other tables it has.
      const side = context.terms.joined?.find((member) => member.vault === vault)?.domain;
      const others = report.join?.sides.map(({ table }) => table.name).filter((name) => name !== side) ?? [];
      const own = tables.filter((name) => !others.includes(name));
      return { vault, domain: own[0]!, tables: own, snapshot: this.#records.snapshots.get(vault) };
    });
    const group = new LocalGroup({ catalogue: this.#catalogue, policy: POLICY, vaults });
    const result = (await group.truth(report, this.#postgres))[0]!;
    // An aggregate of intervals gives a further column of days, at the end.
    const columns = result.columns.filter(({ name }) => !name.endsWith('[days]'));
    const rows = result.rows.map((row) => row.slice(0, columns.length));
    // A percentile is read from a histogram, so its answer is the range of its bins.
    const isPercentile = (i: number): boolean => columns[i]!.name.startsWith('p');
    return {
      columns: columns.map(({ name, type }) => ({ name, type })),
      rows: rows.map((row) =>
        row.map(({ text: value, interval }, i) => (value && isPercentile(i) && interval) || value),
      ),
      isMarked: (result.clipped?.value ?? 0) > 0 || rows.flat().some((value) => value.text === '(other)'),
    };
  }

  /** Plans the statement as a report, and throws only errors that are no refusal. */
  tryPlanning(text: string): void {
    try {
      planReport(sourceOf(text), this.#catalogue, this.#postgres, TODAY);
    } catch (error) {
      if (!(error instanceof ScsError)) throw error;
    }
  }

  /** The selected people. With `best`, each has the score by which a sidecar would choose the best part. */
  async audience(text: string, best?: string): Promise<Map<string, number>> {
    const planned = planAudience(sourceOf(text), { best }, this.#catalogue, this.#postgres, TODAY);
    const plan = this.#resolved(aTask().audience(planned.plan, best).with({ sql: planned.source.text }));
    const selected = new Map<string, number>();
    for (const vault of this.#shops()) {
      const outcome = await this.#records.snapshots.get(vault)!.run(planOfVault(plan, vault));
      const { audience, features = new Uint8Array() } = valueOf(outcome, vault);
      const scores = new Int32Array(features.buffer);
      // The audience has a bit for each person of the plan's tables, in the order of their names.
      const tables = this.#world.tables.filter(({ name }) => tablesRead(plan).includes(name));
      const people = new Set(tables.flatMap((table) => rowsIn(table, vault)).map((row) => row['subject']!));
      for (const [i, person] of [...people].toSorted().entries())
        if ((audience[i >> 3]! >> (i & 7)) & 1) selected.set(person, scores[i] ?? 0);
    }
    return selected;
  }

  /** The rows that a regression of `y` reads. */
  async fit(text: string, asked: FitSpec): Promise<FitAnswer> {
    const options = withNewestMethod(asked);
    const { fit, plan, source } = planFit(sourceOf(text), options, this.#catalogue, this.#postgres, TODAY);
    const task = aTask().sql(plan).usage('training').with({ class: 'train', sql: source.text, fit });
    const [round] = roundPlans(this.#resolved(task), POLICY);
    const isPredictor = fit.kind === 'predictor';
    const rows: TextRow[] = [];
    for (const vault of this.#shops()) {
      const people = valueOf(await this.#records.snapshots.get(vault)!.featureRows(planOfVault(round!, vault)), vault);
      // In a regression, a person's last integer is 0 if a column is NULL, which leaves them out.
      const kept = people.filter((person) => isPredictor || person.at(-1) === 1);
      for (const integers of kept.map((person) => [...person]))
        rows.push(fit.columns!.map((column) => (isPredictor ? ofPredictor : ofRegression)(column, integers)));
    }
    return { columns: fit.columns!, rows };
  }

  #shops(): string[] {
    return this.#world.vaults.filter((vault) => vault !== PUBLISHER);
  }

  #resolved(task: TaskBuilder): Plan {
    // Owners read a plan in this form before they approve it.
    planLines(decodeSignedPlan(task.spec().sqlPlan!));
    const resolution = resolveTerms(task.spec(), this.#catalogue, POLICY, 0);
    if (!resolution.ok) throw new ScsError(resolution.rejection.code, explain(resolution.rejection));
    return withRecordCap(resolution.value.plan);
  }

  [Symbol.dispose](): void {
    this.#records[Symbol.dispose]();
  }
}
