/** C5: how a question stands with the requests of its submitter. */
import { expect, test } from 'vitest';
import { encodeSqlPlan } from '../../sql/encoding.ts';
import { aJoin, ALDER, BIRCH, CEDAR } from '../../testing/joins.ts';
import { call, column, filter, integer, planOf, scan, sum } from '../../testing/sql/sql.ts';
import { aTask } from '../../testing/task.ts';
import {
  RuleNote,
  StatementRequest,
  comparedColumns,
  Decision,
  hasSumsOf,
  isCovered,
  partsOf,
  patternsOf,
  questionOf,
  standingOf,
  type Pattern,
  type Question,
  type Standing,
} from './requests.ts';

const common: Question = { usage: 'marketing', partners: [] };
const between = (low: number, high: number, cells = ['a'], sums = [sum({ fn: 'count' })]) => {
  const ends = [call('ge', column('x'), integer(low)), call('le', column('x'), integer(high))];
  const where = call('and', ...ends, call('eq', call('abs', column('y')), integer(1)));
  const plan = planOf([scan('x', 'y'), filter(0, where)], [{ value: column('y'), cells }], sums);
  return { ...common, sqlPlan: encodeSqlPlan(plan) };
};
const asked = between(1, 2);
const patternOf = (changes: Partial<Pattern>, question: Question = asked): Pattern => {
  const statement = { ...question, state: 'approved' as const, parameters: [], ...changes };
  return { ...statement, parts: partsOf(statement) };
};
const declined = { state: 'declined', reason: 'No.' } as const;

test.each<[Partial<Pattern>[], Standing]>([
  [[], { state: 'new' }],
  [[{ usage: 'analytics' }, { ...declined, usage: 'analytics' }], { state: 'new' }],
  [[declined, { state: 'waiting' }, { state: 'approved', deadline: 1 }], { state: 'approved' }],
  [[declined, { state: 'waiting', deadline: 101 }], { state: 'waiting', deadline: 101 }],
  [[{ state: 'waiting', deadline: 100 }, declined], declined],
  [[{ state: 'waiting' }], { state: 'waiting', deadline: 100 }],
  [[{ state: 'declined' }], { state: 'declined', reason: '' }],
])('at time 100, the requests %j give %j', (requests, standing) => {
  expect(
    standingOf(
      asked,
      requests.map((one) => patternOf(one)),
      100,
    ),
  ).toEqual(standing);
});

test.each([
  [[], true],
  [[ALDER, BIRCH, CEDAR], true],
  [[BIRCH], false],
])('an approval with the partners %j covers a join with birch and cedar: %s', (partners, is) => {
  expect(isCovered({ ...asked, partners: [BIRCH, CEDAR] }, [patternOf({ partners })])).toBe(is);
});

test("a submitter's note foretells the limits of a parameter, from the first digits of the parts", () => {
  const { sqlPlan: _plan, parts, ...rest } = patternOf({ parameters: [{ column: 'x', to: '5' }] });
  const patterns = [patternOf({}), { ...rest, parts: parts.map((part) => part.slice(0, 10)) }];
  const other = between(3, 5, ['a'], [sum({ fn: 'sum', value: column('x') })]);
  expect([between(3, 5), between(3, 6), other].map((one) => isCovered(one, patterns))).toEqual([true, false, false]);
});

test('a Task without a plan needs the same terms', () => {
  const questions = ['tea', 'coffee'].map((group) => questionOf(aTask().asking().query(group).spec(), ALDER));
  expect(questions.map((one) => isCovered(one, [patternOf({}, questions[0])]))).toEqual([true, false]);
});

test('a question names the other Vaults of its join, and the use of its rows', () => {
  const sqlPlan: unknown = expect.any(String);
  expect(questionOf(aJoin().spec(), BIRCH)).toStrictEqual({ ...common, partners: [ALDER, CEDAR], sqlPlan });
  expect(questionOf(aTask().asking().spec(), BIRCH)).toStrictEqual({
    ...common,
    terms: expect.stringContaining('coffee'),
  });
  expect(
    questionOf(
      aTask()
        .asking()
        .audience(planOf([scan()]))
        .spec(),
      BIRCH,
    ).terms,
  ).toBe('{"audience":{"expiresSeconds":3600}}');
});

test('a text has the sums of a Task under other cells, but not under other constants', () => {
  const texts = [between(1, 2, ['b']), between(1, 3), between(1, 2, ['a'], [])];
  expect(texts.map((whole) => hasSumsOf(whole, asked))).toEqual([true, false, false]);
});

test('only a column that is itself compared with a constant can be a parameter', () => {
  expect([asked, common].map(comparedColumns)).toEqual([['x'], []]);
});

test("a study's steps count as checked texts, which also mean values that are listed later", () => {
  const stored = { number: 1, submitter: '0x1', state: 'approved', time: 0, class: 'query' } as const;
  const request = { ...asked, ...stored, parameters: [], tables: [], reads: [] };
  const study = { name: 'ages', microRho: '1', page: [], steps: [{ name: 'first', sqlPlan: asked.sqlPlan }] };
  const later = between(1, 2, ['a', 'b']);
  expect([request, { ...request, study }].map((one) => isCovered(later, patternsOf(one)))).toEqual([false, true]);
});

test.each([
  ['Not agreed.', true],
  ['', false],
  ['two\nlines', false],
  ['\u001B[2J', false],
  ['x'.repeat(301), false],
])('a reason is one printable line (%#)', (reason, isValid) => {
  expect(Decision.safeParse({ kind: 'decline', number: 1, reason }).success).toBe(isValid);
});

const submitter = `0x${'ab'.repeat(32)}`;
const parameters = [{ column: 'age', values: ['18', '19'], from: '10', to: '20' }];
const planned = { sql: 'SELECT', sqlPlan: '{}' };
const catalogue = {};
const step = { name: 'first', sqlPlan: '{}', terms: '{}' };
const aStudy = { name: 'ages', microRho: '5000', page: [['Aim', ['To count.']]], steps: [step, step] };
const studyDecision = { kind: 'study', submitter, usage: 'analytics', study: { ...aStudy, catalogue } };

test.each([
  { kind: 'approve', number: 2, parameters, planned: { ...planned, catalogue } },
  { kind: 'decline', number: 2, reason: 'No.' },
  { kind: 'add', submitter, usage: 'analytics', parameters, planned: { ...planned, catalogue } },
  { kind: 'renew', number: 2, sqlPlan: '{}', catalogue },
  studyDecision,
])('a decision of the kind $kind reaches the Vault whole', (decision) => {
  expect(Decision.parse(decision)).toEqual(decision);
});

test.each([{ microRho: '-1' }, { microRho: '1.5' }, { name: '' }, { steps: [] }])(
  'a study with %j is refused',
  (change) => {
    expect(Decision.safeParse({ ...studyDecision, study: { ...studyDecision.study, ...change } }).success).toBe(false);
  },
);

test.each(['waiting', 'approved', 'declined'])(
  'a %s request reads back whole, and its note has only a part',
  (state) => {
    const told = { ...common, state, deadline: 9, reason: 'No.', parameters };
    const request = {
      ...told,
      ...planned,
      number: 2,
      submitter,
      time: 1,
      class: 'query',
      tables: ['patient'],
      reads: [{ table: 'patient', column: 'age' }],
      cost: { epsilon: '0.1', microRho: '5000', limit: '9000', earnings: '1' },
      study: { ...aStudy, taken: '10' },
    };
    expect(StatementRequest.parse(request)).toEqual(request);
    const noted = { parts: ['ab'], title: 'Ages' };
    expect(RuleNote.parse({ rule: { actor: submitter, waitDays: 1 }, statements: [{ ...request, ...noted }] })).toEqual(
      {
        rule: { waitDays: 1 },
        statements: [{ ...told, ...noted, study: { name: 'ages', microRho: '5000' } }],
      },
    );
  },
);
