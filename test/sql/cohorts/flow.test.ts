/** Without noise, a flow chart counts each person under the first criterion that they fail. */
import { afterAll, expect, test } from 'vitest';
import { planFlow } from '@scs/client/internal/study/flow.ts';
import { openPatients, PATIENTS, type Patient } from './patients.ts';

const { asked, close } = await openPatients();
afterAll(close);

const MEETS = {
  'age >= 50': ({ age }) => age >= 50,
  'creatinine < 2': ({ creatinine }) => creatinine !== null && creatinine < 2,
  'NOT creatinine < 2': ({ creatinine }) => creatinine !== null && creatinine >= 2,
  'treated OR creatinine < 2': ({ treated, creatinine }) => treated || (creatinine !== null && creatinine < 2),
  true: () => true,
} satisfies Record<string, (patient: Patient) => boolean>;

test.each<[string, (keyof typeof MEETS)[]]>([
  ['no criterion', []],
  ['a missing value in the first criterion', ['creatinine < 2', 'age >= 50']],
  ['a missing value under NOT', ['age >= 50', 'NOT creatinine < 2']],
  ['a missing value beside OR', ['treated OR creatinine < 2']],
  ['a criterion that nobody can fail', ['true', 'age >= 50']],
])('the counts with %s are those of filtering the patients', async (_, conditions) => {
  const meetingFirst = (count: number): number =>
    PATIENTS.filter((one) => conditions.slice(0, count).every((condition) => MEETS[condition](one))).length;
  const criteria = conditions.map((condition) => ({ label: condition, condition }));
  const { exact } = await asked(planFlow('SELECT * FROM patient', 'subject', criteria));
  expect(exact).toMatchObject({
    assessed: { value: PATIENTS.length },
    stages: conditions.map((condition, i) => ({
      condition,
      excluded: { value: meetingFirst(i) - meetingFirst(i + 1) },
      remaining: { value: meetingFirst(i + 1) },
    })),
    included: { value: meetingFirst(conditions.length) },
  });
});
