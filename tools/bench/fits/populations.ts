/** The populations from which the benchmark of fits draws its samples. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FitDesign } from '@scs/planner/internal/formats/fit-design.ts';
import {
  bloodPressure,
  designOf,
  duration,
  followUp,
  listed,
  mortality,
  numeric,
  type PlainRow,
} from '@scs/statistics/internal/fit/testing/studies.ts';
import { installPythonPackages } from '../python.ts';

export interface Population {
  readonly name: string;
  readonly design: FitDesign;
  readonly rows: readonly PlainRow[];
}

/** flchain: 7,874 people of Olmsted County (Dispenzieri and others 2012). */
const flchain = async (): Promise<Population[]> => {
  const packages = await installPythonPackages('--no-deps', 'scikit-survival==0.28.0');
  const lines = readFileSync(join(packages, 'sksurv/datasets/data/flchain.arff'), 'utf8').trim().split('\n');
  const people = lines.slice(lines.indexOf('@data') + 1).map((line) => {
    const [age, sex, , kappa, , , creatinine, , days, death] = line.replaceAll(/["']/g, '').split(',');
    const numbers = { age: Number(age), kappa: Number(kappa), creatinine: Number(creatinine), days: Number(days) };
    return { ...numbers, isMale: Number(sex === 'M'), died: Number(death === 'dead') };
  });
  const complete = people.filter(({ creatinine }) => !Number.isNaN(creatinine));
  const regressions = (name: string, mostCreatinine: number, mostKappa: number): Population[] => {
    const features = [numeric('age', 50, 101), listed('male'), numeric('creatinine', 0.4, mostCreatinine)];
    const rowsWith = (label: (person: (typeof people)[number]) => number): PlainRow[] =>
      complete.map((person) => [person.age, person.isMale, Math.min(person.creatinine, mostCreatinine), label(person)]);
    return [
      {
        name: `linear, ${name}`,
        design: designOf('linear', ...features, numeric('kappa', 0, mostKappa)),
        rows: rowsWith(({ kappa }) => Math.min(kappa, mostKappa)),
      },
      {
        name: `logistic, ${name}`,
        design: designOf('logistic', ...features, listed('died')),
        rows: rowsWith(({ died }) => died),
      },
    ];
  };
  return [
    ...regressions('flchain', 2.2, 4.5),
    ...regressions('flchain with outliers', 11, 21),
    {
      name: 'survival, flchain',
      design: designOf('survival', duration(5300, 100), listed('male'), listed('died')),
      rows: people.map(({ days, isMale, died }) => [days, isMale, died]),
    },
  ];
};

export const populations = async (generatedPeople: number): Promise<Population[]> => [
  ...Object.entries({ linear: bloodPressure, logistic: mortality, survival: followUp }).map(
    ([kind, { design, sample }]) => ({
      name: `${kind}, generated`,
      design,
      rows: sample(generatedPeople, 1),
    }),
  ),
  ...(await flchain()),
];
