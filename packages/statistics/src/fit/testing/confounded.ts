/** Made-up patients for each family. A skewed marker drives both treatment and outcome. */
import { inner, range } from '@scs/protocol/plan';
import { seededNormal, seededUniform } from '../../numbers/gaussian.ts';
import { designWith, duration, listed, numeric, type PlainRow, type Study } from './studies.ts';

const FEATURES = [
  listed('treated'),
  numeric('marker', 0, 60),
  numeric('age', 0, 120),
  listed('male'),
  numeric('pulse', 0, 300),
];
/** The treatment only seems to have an effect. */
const SLOPES = [0, 0.2, 0.02, 0, 0];

const OUTCOMES = {
  linear: [numeric('score', -20, 50)],
  logistic: [listed('died')],
  poisson: [numeric('years', 0, 3), { ...numeric('visits', 0, 200), whole: true }],
  cox: [duration(600, 10), listed('died')],
};

const outcomeOf = (
  kind: keyof typeof OUTCOMES,
  score: number,
  uniform: () => number,
  normal: () => number,
): PlainRow => {
  const wait = (): number => -Math.log(uniform()) / Math.exp(score);
  if (kind === 'linear') return [score + normal()];
  if (kind === 'logistic') return [Number(uniform() < 1 / (1 + Math.exp(-score)))];
  if (kind === 'cox') {
    const death = 500 * wait();
    const lastContact = Math.min(600, 2000 * uniform());
    return [Math.min(death, lastContact), Number(death <= lastContact)];
  }
  const years = 1 + 2 * uniform();
  let visits = 0;
  for (let time = wait(); time < years; time += wait()) visits++;
  return [years, visits];
};

export const confounded = (kind: keyof typeof OUTCOMES): Study & { readonly slopes: readonly number[] } => ({
  design: designWith({ kind, ...(kind === 'poisson' && { time: 'years' }) }, ...FEATURES, ...OUTCOMES[kind]),
  slopes: SLOPES,
  sample: (people, seed) => {
    const uniform = seededUniform(2 * seed);
    const normal = seededNormal(2 * seed + 1);
    return range(people).map(() => {
      const marker = Math.min(1.5 * Math.exp(0.9 * normal()), 16);
      const age = 60 + 10 * normal();
      const row = [
        Number(uniform() < marker / (marker + 2.5)),
        marker,
        age,
        Number(uniform() < 0.5),
        50 + age / 2 + 10 * normal(),
      ];
      return [...row, ...outcomeOf(kind, inner(row, SLOPES) - 2.4, uniform, normal)];
    });
  },
});
