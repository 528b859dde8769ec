/** Each number of a step reaches its own row of the CSV, and its own cell of the table. */
import { describe, expect, test } from 'vitest';
import { BASELINE, estimate, FLOW, LOGISTIC, RATES, SURVIVAL } from '@scs/client/testing/made-up-answers.ts';
import { baselineSection } from './baseline.ts';
import { comparisonSection } from './comparison.ts';
import { flowSection } from './flow.ts';
import { lossText, rhoText } from './methods.ts';
import { namesOf } from './names.ts';
import { repeatsTable } from './overview.ts';
import { regressionSection } from './regression.ts';
import type { Row, Section, Table } from './section.ts';
import { survivalSection } from './survival.ts';
import { noteOf } from '@scs/protocol/core';

const HEADER = 'variable,level,group,statistic,value,low,high';
const names = namesOf({ labels: {}, units: new Map(), vaults: [] });

const lineOf = ({ label, cells }: Row): string =>
  [label, ...cells.map(({ text, margin }) => (margin ? `${text} ${margin}` : text))].join('|');
const tablesOf = (exhibits: Section['exhibits']): string[] =>
  exhibits.flatMap((one) => ('rows' in one ? [one.headings.join('|'), ...one.rows.map(lineOf)] : []));

describe('the CSV', () => {
  test('of a flow chart, with its truth', () => {
    expect(flowSection(FLOW, { ...FLOW, assessed: estimate(2517, 2517, 2517) }).csv.split('\n')).toEqual([
      `${HEADER},truth`,
      ',,,assessed,2500,2470,2530,2517',
      'Adults,,,excluded,490,471,509,490',
      'Adults,,,remaining,2010,1985,2035,2010',
      'Known sex,,,excluded,,,,',
      'Known sex,,,remaining,2000,1980,2020,2000',
      ',,,included,2000,1980,2020,2000',
    ]);
  });

  test('of a baseline table', () => {
    expect(baselineSection(BASELINE, undefined, names).csv.split('\n')).toEqual([
      HEADER,
      ',,F,people,1100,1079,1121',
      'age,,F,median,,,',
      'height,,F,mean,,,',
      'smoker,true,F,people,,,',
      'smoker,true,F,share,,,',
      'smoker,,F,missing,,,',
      'smoker,,F,missing_share,,,',
      ',,M,people,900,878,922',
      'age,,M,median,64,60,65',
      'age,,M,lower_quartile,51,49,53',
      'age,,M,upper_quartile,75,72,78',
      'age,,M,standardised_difference,-0.12,-0.171,-0.08',
      'height,,M,mean,178,177.5,178.5',
      'height,,M,deviation,7,6.75,7.25',
      'height,,M,standardised_difference,1.5,1,Inf',
      'smoker,true,M,people,200,184,216',
      'smoker,true,M,share,0.25,0.23,0.2701',
      'smoker,,M,missing,100,89,111',
      'smoker,,M,missing_share,0.111,0.099,0.123',
    ]);
  });

  test('of a comparison', () => {
    expect(comparisonSection(RATES, undefined, names).csv.split('\n')).toEqual([
      HEADER,
      'died,,F,people,1100,1079,1121',
      'died,,F,events,300,286,314',
      'died,,F,time,20000,19600,20400',
      'died,,F,rate,15,13,17.5',
      'died,,M,people,900,878,922',
      'died,,M,events,450,435,465',
      'died,,M,time,15000,14590,15410',
      'died,,M,rate,30,27,33.5',
      'died,,,difference,15,11.09,19.01',
      'died,,,ratio,2,1.709,2.341',
      'died,,,p,0.0021,,',
    ]);
  });

  test('of a regression', () => {
    expect(regressionSection(LOGISTIC, names).csv.split('\n')).toEqual([
      HEADER,
      ',,,people,2000,1988,2012',
      ',,,incomplete,70,61,79',
      ',,,auc,0.61,0.58,0.66',
      '(intercept),,,coef,-2,-2.5,-1.5',
      '(intercept),,,std_err,0.251,,',
      '(intercept),,,p,0.0001,,',
      'sex[M],,,coef,0.4,0.11,0.69',
      'sex[M],,,std_err,0.148,,',
      'sex[M],,,ratio,1.492,1.116,1.994',
      'sex[M],,,p,0.0061,,',
      'sex,,,chi_square,7.31,,',
      'sex,,,df,1,,',
      'sex,,,joint_p,0.0085,,',
      'sex[M],,,risk_unexposed,0.12,0.1,0.14',
      'sex[M],,,risk_exposed,0.17,0.15,0.19',
      'sex[M],,,risk_difference,0.05,0.02,0.08',
      'sex[M],,,risk_ratio,1.42,1.1,1.8',
      'sex[M],,,risk_p,0.0105,,',
    ]);
  });

  test('of survival curves', () => {
    expect(
      survivalSection(SURVIVAL, names)
        .csv.split('\n')
        .filter((line) => !line.includes(',F,')),
    ).toEqual([
      HEADER,
      ',,,people,2000,1988,2012',
      ',,,incomplete,70,61,79',
      ',,,log_rank_p,0.0025,,',
      ',,M,people,900,878,922',
      ',,M,events,520,505,535',
      ',,M,median,25,20,28',
      ',,M,hazard_ratio,2.5,2.2,2.9',
      ',,M,hazard_ratio_until,29,,',
      ',,M,censored_early,32,24,40',
      ',,M,hazard_ratio_split,15,,',
      ',,M,hazard_ratio_early,2.1,1.7,2.6',
      ',,M,hazard_ratio_late,3.1,2.4,3.9',
      'time,30,M,survival,0.4,0.36,0.44',
      'time,30,M,at_risk,870,852,888',
    ]);
  });
});

describe('the table', () => {
  test('of a comparison', () => {
    expect(tablesOf(comparisonSection(RATES, undefined, names).exhibits)).toEqual([
      'Group|People|Events|Time at risk|Rate, per 1,000 days (95 % CI)|p',
      'F|1,100 ±21|300 ±14|20,000 ±400|15.0 (13.0 to 17.5)',
      'M|900 ±22|450 ±15|15,000 ±410|30.0 (27.0 to 33.5)',
      'Rate difference, per 1,000 days||||15.0 (11.0 to 19.1)|0.003',
      'Rate ratio||||2.00 (1.70 to 2.35)|',
    ]);
  });

  test('of a regression, and its finding', () => {
    const { exhibits, findings } = regressionSection(LOGISTIC, names);
    expect(tablesOf(exhibits)).toEqual([
      'Term|Odds ratio (95 % CI)|p',
      'Sex: M vs F|1.49 (1.11 to 2.00)|0.007',
      'Joint test of Sex (1 df)||0.009',
      'Measure|Estimate (95 % CI)|p',
      'Risk if nobody is exposed, %|12.0 (10.0 to 14.0)|',
      'Risk if everybody is exposed, %|17.0 (15.0 to 19.0)|',
      'Risk difference, percentage points|5.0 (2.0 to 8.0)|0.011',
      'Risk ratio|1.42 (1.10 to 1.80)|',
    ]);
    expect(findings).toMatchObject({
      measure: 'odds ratio',
      items: [{ where: 'for M than for F', estimate: { value: 1.492 } }],
      notes: [expect.stringContaining('5.0 (2.0 to 8.0) percentage points')],
    });
  });

  test('of survival curves', () => {
    expect(tablesOf(survivalSection(SURVIVAL, names).exhibits)).toEqual([
      'Measure|F|M',
      'People|1,100 ±21|900 ±22',
      'Events|310 ±14|520 ±15',
      'Censored before time 30|41 ±7|32 ±8',
      'Median time (95 % CI)|not reached (at least 30)|25 (20 to 28)',
      'Without the event at time 30, % (95 % CI)|70.0 (67.0 to 73.0)|40.0 (36.0 to 44.0)',
      'Unadjusted hazard ratio (95 % CI)|reference|2.50 (2.20 to 2.90)',
      'Compared until time||29',
      'First half||until 15: 2.10 (1.70 to 2.60)',
      'Second half||after 15: 3.10 (2.40 to 3.90)',
      'Log-rank test of all curves, p||0.003',
    ]);
  });

  test('of repeated rehearsals', () => {
    const effects = [{ step: 'crude', of: 'difference', conclusion: 'lower', kept: 17, failed: 2 }] as const;
    expect(tablesOf([repeatsTable({ runs: 20, effects, allKept: 12 })])).toEqual([
      'Effect|Without noise|Runs that agree|Runs that failed',
      'crude: difference|lower|17|2',
      'All together||12',
    ]);
  });
});

test('a privacy loss keeps its delta, and rho is rounded up', () => {
  expect([0, 1e-10].map((delta) => lossText({ epsilon: '2', delta }))).toEqual(['ε = 2, δ = 0', 'ε = 2, δ = 10⁻¹⁰']);
  expect([0.0000011, 0.1 + 0.2].map(rhoText)).toEqual(['0.000002', '0.300000']);
});

/** Sentences are told apart by their first three words. */
const openings = (sentences: readonly string[]): string =>
  sentences.map((one) => one.split(' ').slice(0, 3).join(' ')).join('|');
const captionsOf = ({ exhibits }: Section) => exhibits.map(({ caption }) => caption);
const WIDE = estimate(5, 0.123, 200);

describe('a baseline table', () => {
  const sectionWith = (change: object) => baselineSection({ ...BASELINE, ...change }, undefined, names);

  test.each([
    [[0, 2], '|IQR: interquartile range.|SMD: standardised difference'],
    [[1, 2], '|SD: standard deviation.|SMD: standardised difference'],
    [[2], ''],
  ])('of the variables %j explains only what it shows', (shown, notes) => {
    const { exhibits } = sectionWith({ variables: shown.map((i) => BASELINE.variables[i]) });
    expect(openings(exhibits[0]!.notes)).toBe(`± is the|A value's percentage${notes}`);
    expect(tablesOf(exhibits).at(-2)).toMatch(/^Smoker, n \(%\)\|too few\|200 \(25\.0\) ±2\.1/);
  });

  test.each([
    [undefined, 'Characteristics', 'Own.'],
    ['vault', 'Characteristics by group (Site)', 'Own.'],
    ['sex', 'Characteristics by group (Sex)', 'Own.|The table by'],
  ])('by %s is called %s', (by, caption, methods) => {
    const section = sectionWith({ by, methods: ['Own.'], groups: [...BASELINE.groups, BASELINE.groups[0]] });
    expect([captionsOf(section), openings(section.methods), tablesOf(section.exhibits)[0]]).toEqual([
      [caption],
      methods,
      'Characteristic|F|M|F|SMD, M',
    ]);
  });

  test.each([
    [100, estimate(2, 1, 3), '100.0 (2.0)'],
    [-0.5, estimate(0.1, 0, 0.3), '−0.500 (at most 0.300)'],
    [0, estimate(0, 0, 0), '0.00 (0.00)'],
    [12_345, estimate(2, 1, 3), '12,345 (2)'],
  ])('shows the mean %d with the deviation %j as %s', (mean, deviation, text) => {
    const variables = [{ ...BASELINE.variables[1], groups: [{ mean: estimate(mean, mean, mean), deviation }] }];
    expect(tablesOf(sectionWith({ variables }).exhibits)[2]).toContain(`|${text} ±`);
  });

  test('indents the details of a variable, and finds the truth of each row', () => {
    const levels = ['true', 'other'].map((value, i) => ({
      value,
      groups: [null, { people: estimate(i, i, i), share: WIDE }],
    }));
    const table = {
      ...BASELINE,
      variables: [...BASELINE.variables, { ...BASELINE.variables[2]!, name: 'answer', levels, missing: [null, null] }],
    };
    const { rows } = baselineSection(table, table, names).exhibits[0] as Table;
    expect(rows.flatMap(({ isIndented }, i) => (isIndented ? i : []))).toEqual([2, 5, 7, 8, 9]);
    expect(rows.flatMap(({ cells }) => cells).filter(({ text, truth }) => text !== truth)).toEqual([]);
  });
});

describe('a comparison', () => {
  test.each([
    ['risk', 'Risk, %', '1,500 (1,300 to 1,750)', 'Risk ratio'],
    ['mean', 'Mean, cm', '15.0 (13.0 to 17.5)', 'Ratio of means'],
  ] as const)('of the %ss of three groups has a block for each contrast', (measure, heading, level, ratio) => {
    const answer = {
      ...RATES,
      measure,
      unit: 'cm',
      time: undefined,
      leftOut: estimate(70, 61, 79),
      groups: ['F', 'M', 'X'].map((value) => ({
        value,
        label: value,
        people: null,
        estimate: value === 'X' ? null : RATES.groups[0]!.estimate,
      })),
      contrasts: [
        { ...RATES.contrasts[0]!, ratio: WIDE },
        { group: 'X', reference: 'F', difference: null, ratio: null, pValue: null },
      ],
    } as typeof RATES;
    const { exhibits, csv, findings } = comparisonSection(answer, answer, names);
    const { rows, notes } = exhibits[0] as Table;
    expect(tablesOf(exhibits)).toEqual(
      expect.arrayContaining([
        `Group|People|${heading} (95 % CI)|p`,
        `F|too few|${level}`,
        'Left out for a missing value|70 ±9',
        'X vs F',
        `${ratio}||5.00 (0.12 to 200.00)|`,
      ]),
    );
    expect(rows.flatMap(({ isIndented }, i) => (isIndented ? i : []))).toEqual([5, 6, 8, 9]);
    expect(rows.flatMap(({ cells }) => cells).filter(({ text, truth }) => text !== truth)).toEqual([]);
    expect(openings(notes)).toBe('Confidence intervals (CI)|± is the');
    expect(csv).toMatch(/^died,F,M,ratio,5,[^]*^died,,,incomplete,70,/m);
    expect(findings!.items[1]).toMatchObject({ label: 'X vs F', estimate: null });
  });

  test('of two rates has their levels and notes', () => {
    const { exhibits, findings } = comparisonSection({ ...RATES, leftOut: null }, undefined, names);
    expect(openings(exhibits[0]!.notes)).toBe(
      'The second group|People with a|Time at risk|Confidence intervals (CI)|± is the',
    );
    expect(findings).toMatchObject({
      unit: RATES.unit,
      isRatio: false,
      items: [{ levels: '30.0 against 15.0', estimate: { value: 15 } }],
    });
  });
});

describe('a regression', () => {
  const intercept = LOGISTIC.statistics.coefficients[0]!;
  const sectionWith = (fit: object, terms: string[], ofTerm: object = {}, more: object = {}) => {
    const coefficients = [intercept, ...terms.map((term) => ({ ...intercept, term, ...WIDE, ...ofTerm }))];
    const columns = [{ name: 'ill', values: ['false', 'true'] }, { name: 'age' }];
    const notes = [
      noteOf('reference-values', 'Reference.'),
      noteOf('interaction-meaning', 'Product.'),
      noteOf('interval-meaning', 'Other.'),
    ];
    return regressionSection(
      {
        ...LOGISTIC,
        notes,
        fit: { kind: 'linear', label: 'y', formula: 'F', columns, ...fit },
        statistics: { ...SURVIVAL.statistics, curves: [], coefficients, ...more },
      },
      namesOf({
        labels: {},
        units: new Map([
          ['age', 'years'],
          ['ill', 'cases'],
        ]),
        vaults: [],
      }),
    );
  };

  test.each([
    ['logistic', 'odds', 'chance', 'logistic'],
    ['poisson', 'rate', 'rate', 'Poisson'],
    ['cox', 'hazard', 'hazard', 'proportional-hazards'],
  ])('of the kind %s shows %s ratios, and no intercept', (kind, ratio, subject, model) => {
    const section = sectionWith({ kind }, ['ill'], { [`${ratio}Ratio`]: WIDE });
    expect(captionsOf(section)).toEqual([`Y: ${ratio} ratios`, `Y: ${model} regression`]);
    expect(tablesOf(section.exhibits).slice(1)).toEqual(['Ill|5.00 (0.12 to 200.00)|<0.001']);
    expect(section.findings).toMatchObject({ subject: `The ${subject} of “Y”`, isRatio: true, notes: [] });
  });

  test('that is linear shows its intercept, and differences of differences', () => {
    const section = sectionWith({}, ['ill', 'age', 'ill:age']);
    expect(tablesOf(section.exhibits)).toEqual([
      'Term|Coefficient (95 % CI)|p',
      '(intercept)|−2.00 (−2.50 to −1.50)|<0.001',
      ...['Ill', 'Age, years', 'Ill × Age, years'].map((term) => `${term}|5 (0 to 200)|<0.001`),
    ]);
    expect(section.findings).toMatchObject({
      subject: 'The difference for “Y”',
      measure: 'difference of differences',
      isRatio: false,
      items: [{ estimate: WIDE }],
    });
    expect(section.exhibits.map(({ notes }) => notes.slice(1))).toEqual([['Product.'], ['Product.', 'Other.']]);
    expect(section.lead).toMatch(/2,000\u00A0±12 .* for a missing value: 70/);
  });

  test.each([
    [{}, {}, 'linear regression of “Y” (F).', 'Regressions were fitted'],
    [
      { method: 'weighted' },
      { weighting: { residuals: {} }, risks: LOGISTIC.statistics.risks },
      '(F).',
      'Regressions were generalised|Large residuals of|Adjusted risks were',
    ],
    [
      { kind: 'cox', label: undefined, event: 'e', time: 't', until: 30 },
      {},
      '“E”, with “T” as the time, censored at 30 (F).',
      'Regressions were fitted|The hazards model',
    ],
  ])('with %j states its methods', (fit, more, first, others) => {
    const { methods } = sectionWith(fit, [], {}, more);
    expect(methods[0]).toContain(first);
    expect(openings(methods)).toBe(`We fitted a|${others}|People with a`);
  });
});

describe('survival', () => {
  const { statistics } = SURVIVAL;
  const { hazardRatio: _ratio, censoredEarly: _censored, ...plain } = statistics.curves[0]!;

  test('of one curve compares nothing', () => {
    const { logRank: _test, ...counts } = statistics;
    const section = survivalSection(
      {
        ...SURVIVAL,
        fit: { ...SURVIVAL.fit, by: undefined, until: 30 },
        statistics: { ...counts, curves: [{ ...plain, group: null }] },
      },
      names,
    );
    expect([tablesOf(section.exhibits)[0], tablesOf(section.exhibits).length, section.findings]).toEqual([
      'Measure|All',
      5,
      undefined,
    ]);
    expect(section.exhibits).toMatchObject([
      { caption: 'Died: Kaplan-Meier curves', notes: [expect.any(String), expect.stringContaining('±17 ')] },
      { notes: ['Time: Days.'] },
    ]);
    expect(openings(section.methods)).toBe('Survival was estimated|The curves of|People with a');
  });

  test('of three curves has a finding for each ratio, and says which curve has none', () => {
    const longer = { ...plain, group: 'X', points: [...plain.points, { ...plain.points[0]!, time: 60 }] };
    const { exhibits, findings, methods } = survivalSection(
      { ...SURVIVAL, statistics: { ...statistics, curves: [...statistics.curves, longer] }, withoutNoise: statistics },
      names,
    );
    expect(findings).toMatchObject({
      isRatio: true,
      notes: [],
      items: [{ label: 'M vs F', where: 'for M than for F until time 29', truth: { value: 2.5 } }],
    });
    expect(
      (exhibits[1] as Table).rows.slice(5).map(({ cells, isIndented }) => (isIndented ? '  ' : '') + cells[2]!.text),
    ).toEqual(['not estimable', '  ', '  too few events', '  too few events', '0.003']);
    expect(exhibits).toMatchObject([
      {
        caption: expect.stringContaining('by group (Sex)'),
        notes: [expect.any(String), expect.stringContaining('±18 '), expect.stringContaining('Circles')],
      },
      { notes: { length: 2 } },
    ]);
    expect(openings(methods)).toBe('Survival was estimated|Curves were compared|To check for|People with a');
  });

  test('has no truth for a ratio to another reference', () => {
    const curves = statistics.curves.with(0, { ...statistics.curves[0]!, group: 'X' });
    expect(
      survivalSection({ ...SURVIVAL, withoutNoise: { ...statistics, curves } }, names).findings!.items[0]!.truth,
    ).toBeUndefined();
  });
});
