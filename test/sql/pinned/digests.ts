/** Plans each pinned case as one planner does, and hashes all that a Task or an approval would hold of it. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { ignoring } from '@scs/client/core';
import { planLookalike } from '@scs/client/internal/fit/joined/plan.ts';
import { plannedForApproval, wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { presentedStatement } from '@scs/client/internal/sql/asking/present.ts';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { readStudy } from '@scs/client/internal/study/file.ts';
import { studyToApprove } from '@scs/client/internal/study/owners-page.ts';
import { planCohort, planSteps } from '@scs/client/internal/study/plan.ts';
import { digestsOf } from '@scs/client/internal/study/runs.ts';
import * as studies from '@scs/client/internal/study/testing/a-study.ts';
import { signManifest } from '@scs/client/submit';
import { withTableFile } from '@scs/client/tables';
import * as planning from '@scs/planner';
import { presentationJson } from '@scs/planner/formats';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { catalogue as smallTables, postgres } from '@scs/planner/internal/testing/few-rows.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { encodeCanonical } from '@scs/protocol/core';
import { FitSpec } from '@scs/protocol/plan';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { hospitals } from '../approvals/plans.ts';
import { aManifest, CATALOGUE, TWO_SIDES, type SettlingGroup } from '../front-ends/settling-group.ts';
import { signerIn } from '../front-ends/signer-steps.ts';
import { aHospitalCatalogue } from '../tables/hospital.ts';
import { studyCatalogue } from '../types/patients.ts';

/** The digests by section, case and planner. A planner without a digest has that of the one before it. */
export type Pins = Record<string, Record<string, Record<number, string>>>;

export const PINS_FILE = new URL('plans.jsonl', import.meta.url);

/** Each line holds a section, a case and its digests. */
export const readPins = (): Pins => {
  const pins: Pins = {};
  for (const line of readFileSync(PINS_FILE, 'utf8').trim().split('\n')) {
    const [section, text, digests] = JSON.parse(line) as [string, string, Record<number, string>];
    (pins[section] ??= {})[text] = digests;
  }
  return pins;
};

export const pinnedFor = (digests: Readonly<Record<number, string>>, planner: number): string | undefined =>
  Object.entries(digests).findLast(([number]) => Number(number) <= planner)?.[1];

type Section = (text: string, planner: number, group: SettlingGroup) => unknown;

const TODAY = '2027-01-01';

const reportsOver =
  (catalogue: Catalogue): Section =>
  async (text, planner) => {
    const source = { text, name: 'it', planner };
    const report = planning.planReport(source, catalogue, postgres, TODAY);
    const budget = { rho: 0.01, maxRho: 0.01, fresh: true };
    const preparation = await prepare(report, budget, { draws: 2, threshold: 20 }, { stored: async () => [] });
    return {
      keys: planning.distinctAggregates(report.statements).map(({ key, sumKeys }) => [key, ...sumKeys]),
      whole: encodeSqlPlan(wholePlan(report)!),
      tasks: plannedRequests(preparation).map(({ plan }) => encodeSqlPlan(plan)),
      approved: plannedForApproval(source, {}, catalogue, postgres, TODAY)!.sqlPlan,
    };
  };

const LINKED_TABLES = `table: film
rows: without-people
key: film_id
columns: { film_id: integer, genre: { values: [drama, comedy], nullable: false } }
---
table: rental
links: { film_id: film }
columns: { film_id: { values: [3, 7], nullable: false }, days: integer }`;

export const CATALOGUES: Readonly<Record<string, Catalogue>> = {
  small: smallTables,
  retail: aSqlCatalogue({ minimumDays: 1 }),
  joins: joinCatalogue(),
  hospital: aHospitalCatalogue(),
  hospitals,
  patients: studyCatalogue(),
  group: CATALOGUE,
  links: withTableFile(LINKED_TABLES, 'tables.yaml', 'CatalogueInvalid'),
};

const planFit: Section = (text) => {
  const { sql, ...options } = parse(text) as { sql: string };
  const spec = planning.withNewestMethod(FitSpec.parse(options));
  const { fit, plan, training } = planning.planFit({ text: sql, name: 'it' }, spec, CATALOGUE, postgres);
  return { fit, training, plan: encodeSqlPlan(plan) };
};

const COHORT = { sql: 'SELECT subject, sex, ward, died, age, age - 20 AS change FROM study.patient' };

const planStudy: Section = (text, planner) => {
  const steps: unknown = parse(text);
  const cohort = { ...COHORT, criteria: { adults: 'age >= 18' } };
  const file = readStudy(JSON.stringify({ name: 'a', title: 'A', purpose: 'B', budget: '20%', cohort, steps }), 'a');
  const { catalogue, context, SITES } = studies;
  const study = planSteps(planCohort({ file, catalogue, postgres, planner }), SITES);
  return {
    asked: study.steps.map((step) => [step.source.text, step.question.sqlPlan, digestsOf(step)]),
    approved: studyToApprove(study, context, { allows: [], limits: [] }).steps,
  };
};

/** The signer gives a manifest that names only its question to `signManifest`, which fills in the defaults. */
const signByDefault: Section = async (text, planner, group) => {
  // This group runs no join, so a join gets stand-ins for its bounds.
  const isJoin = text.includes('contact');
  group.reset(isJoin ? TWO_SIDES : {});
  const { settings, genesis } = await signerIn(group);
  const yaml = JSON.stringify({ ...aManifest({}), spec: parse(text) });
  const manifest = { yaml, file: 'it', validSeconds: 3600, missingBounds: isJoin ? 'stand-in' : 'find' } as const;
  // A question that stops has signed only its first Task.
  const last = await signManifest(settings, manifest, genesis, { planner }).catch(ignoring('AccuracyUnreachable'));
  return [...group.created, ...(last ? [last.task] : [])].map(({ spec: { authorization: _nonce, ...spec } }) => [
    ...encodeCanonical(spec),
  ]);
};

export const SECTIONS: Readonly<Record<string, Section>> = {
  ...Object.fromEntries(Object.entries(CATALOGUES).map(([name, catalogue]) => [name, reportsOver(catalogue)])),
  fit: planFit,
  lookalike: (text, planner, group) => {
    const fit = { kind: 'logistic', label: 'member' } as const;
    const { source } = planLookalike({ text, name: 'it' }, fit, CATALOGUE, postgres)!;
    return reportsOver(CATALOGUE)(source.text, planner, group);
  },
  study: planStudy,
  signer: signByDefault,
};

const digestOf = (planned: unknown): string => {
  const json = JSON.stringify(planned ?? null, (_, value: unknown) => (typeof value === 'bigint' ? `${value}` : value));
  return hash('sha256', json).slice(0, 8);
};

/** Returns the digest under each planner, from the oldest. */
export const digestsUnder = async (
  section: string,
  text: string,
  group: SettlingGroup,
): Promise<[number, string][]> => {
  const plan = SECTIONS[section]!;
  const digests: [number, string][] = [];
  for (const planner of planning.plannersFrom().toReversed()) {
    try {
      digests.push([planner, digestOf(await plan(text, planner, group))]);
    } catch (error) {
      if (!(error instanceof planning.SqlError)) throw error;
      digests.push([planner, 'refused']);
    }
  }
  return digests;
};

/** Only the newest planner writes presentations. */
export const presentationDigest = (catalogue: Catalogue, text: string): string => {
  const { statements } = planning.planReport({ text, name: 'it' }, catalogue, postgres, TODAY);
  return digestOf(presentationJson(statements.map(presentedStatement)));
};
