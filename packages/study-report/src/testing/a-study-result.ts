/** A finished study with a step of every kind. Its fits are real, and its other numbers made up. */
import { noteOf } from '@scs/protocol/core';
import type { FitColumn, FitSpec } from '@scs/protocol/plan';
import { notesOn } from '@scs/client/fit';
import {
  designWith,
  duration,
  fitRows,
  listed,
  mortality,
  type PlainRow,
} from '@scs/statistics/internal/fit/testing/studies.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { PrintableAnswer } from '@scs/client/sql';
import type { BaselineTable, Comparison, Flow, StepAnswer, StudyResult } from '@scs/client/study';

const near = (value: number, margin: number) => ({ value, low: value - margin, high: value + margin });
const ofThousand = (people: number) => ({ people: near(people, 20), share: near(people / 1000, 0.0201) });
const PROSE = { warnings: [], methods: [] };

const aFlow = (text: string, assessed: number): Flow => ({
  kind: 'flow',
  assessed: near(assessed, 30.2),
  stages: [
    { label: text, condition: text, excluded: near(490, 20), remaining: near(2010, 25) },
    { label: 'Adults', condition: 'age >= 18', excluded: null, remaining: near(2000, 20) },
  ],
  included: near(2000, 20),
  threshold: 60,
  ...PROSE,
});

const aGroup = (value: string) => ({ value, label: value, people: near(1000, 12) });

const aBaseline = (text: string, age: number): BaselineTable => {
  const quartiles = {
    median: { value: age, low: 63, high: 66.01 },
    lowerQuartile: near(51, 2),
    upperQuartile: near(75, 2),
  };
  const common = { unit: undefined, hasMissing: false, differences: [null, near(-0.12, 0.05)] };
  const missing = { hasMissing: true, missing: [ofThousand(100), ofThousand(150)] };
  return {
    kind: 'baseline',
    by: 'sex',
    groups: [aGroup('F'), aGroup(text)],
    variables: [
      {
        ...common,
        missing: [ofThousand(3), ofThousand(9)],
        name: 'age',
        unit: 'years',
        kind: 'median',
        groups: [quartiles, quartiles],
      },
      {
        ...common,
        ...missing,
        name: 'constructor',
        kind: 'shares',
        levels: [{ value: text, groups: [ofThousand(452), null] }],
      },
      { ...common, name: text, kind: 'mean', groups: [null, { mean: near(1.1, Infinity), deviation: near(0.3, 0.1) }] },
    ],
    ...PROSE,
  };
};

const CONTRAST = { difference: near(-0.06, 0.04201), ratio: { value: 0.8, low: 0.689, high: 0.931 }, pValue: 0.0051 };

const aComparison = (text: string): Comparison => ({
  kind: 'comparison',
  measure: 'risk',
  by: 'sex',
  outcome: 'died',
  unit: undefined,
  groups: [
    { ...aGroup('F'), events: near(300, 10), estimate: near(0.3, 0.03) },
    { ...aGroup(text), events: near(240, 10), estimate: near(0.24, 0.03) },
  ],
  ...CONTRAST,
  contrasts: [{ ...CONTRAST, group: text, reference: 'F' }],
  ...PROSE,
});

const aStatement = (text: string): PrintableAnswer => {
  const columns = [
    { name: 'ward', type: 25, noised: false, key: 0, unit: undefined },
    { name: text, type: 20, noised: true, key: undefined, unit: undefined },
  ];
  const rows = ['north', text].map((ward) => [{ text: ward }, { text: '500', interval: { low: 480, high: 520 } }]);
  const result = { columns, rows, cells: 2, suppressed: [], scaledDown: undefined, clipped: undefined };
  const table = {
    title: text,
    sql: text,
    result,
    groupBy: undefined,
    bounds: [],
    notes: [noteOf('cells-suppressed', text)],
    tasks: [],
  };
  return { warnings: [], tasks: [], tables: [table] };
};

const aFit = async (
  spec: FitSpec,
  columns: FitColumn[],
  rows: PlainRow[],
  isRehearsal: boolean,
): Promise<StepAnswer> => {
  const design = designWith(spec, ...columns);
  const fit = { ...spec, columns };
  const statistics = await fitRows(design, rows, 0.2);
  const truth = isRehearsal && { withoutNoise: await fitRows(design, rows) };
  return {
    kind: 'fit',
    answer: { sql: '', fit, statistics, ...truth, notes: notesOn(fit, statistics), warnings: [], tasks: [] },
  };
};

/** `text` stands wherever a user's text can. One person of each sex dies on each of 1,000 days. */
export const aStudyResult = async (text: string, isRehearsal: boolean): Promise<StudyResult> => {
  const sex = listed('sex', ['F', text]);
  const lives = Array.from({ length: 2000 }, (_, i) => [1 + (i >> 1), i % 2, 1]);
  const logistic = {
    kind: 'logistic',
    method: 'weighted',
    label: 'died',
    formula: 'died ~ age + sex + creatinine',
  } as const;
  const survival = { kind: 'survival', time: 'days', event: 'died', by: 'sex' } as const;
  const answers: Record<string, StepAnswer> = {
    flow: { kind: 'flow', answer: aFlow(text, 2500), truth: isRehearsal ? aFlow(text, 2517) : undefined },
    baseline: { kind: 'baseline', answer: aBaseline(text, 64), truth: isRehearsal ? aBaseline(text, 65) : undefined },
    crude: { kind: 'comparison', answer: aComparison(text) },
    curves: await aFit(survival, [duration(1000, 100), sex, listed('died')], lives, isRehearsal),
    adjusted: await aFit(logistic, mortality.design.columns.with(1, sex), mortality.sample(2000, 1), isRehearsal),
    wards: { kind: 'sql', answer: aStatement(text) },
  };
  const privacyLoss = { epsilon: '3.52', delta: 1e-6 };
  const unused = (['failed', 'replaced'] as const).map((outcome) => ({
    step: 'crude',
    task: outcome,
    rho: 0.01,
    outcome,
  }));
  return {
    name: 'deaths',
    title: text,
    purpose: text,
    usage: 'analytics',
    definitions: [[text, text]],
    cohort: { sql: text, criteria: { [text]: text } },
    labels: { creatinine: text, days: text },
    file: { text, digest: '0'.repeat(64) },
    catalogue: aSqlCatalogue(),
    units: new Map([['age', 'years']]),
    rehearsal: isRehearsal ? {} : undefined,
    vaults: ['alder/main', 'birch/main', text],
    warnings: [],
    steps: Object.entries(answers).map(([name, answer]) => ({
      ...answer,
      name,
      title: `${name} ${text}`,
      where: name === 'curves' ? text : undefined,
      sql: text,
      spent: { rho: 0.01, percent: 5, privacyLoss },
      tasks: [name],
      warnings: name === 'adjusted' ? [noteOf('incomplete-result', `${text} did not answer.`)] : [],
    })),
    spent: { rho: 0.08, percent: 40, privacyLoss, runs: isRehearsal ? [] : unused },
  };
};
