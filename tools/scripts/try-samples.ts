/** Writes the sample files of examples/try. Everybody in them is made up. */
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

let draws = 0;
/** Uniform in [0, 1), and the same on every run. */
const random = (): number => hash('sha256', String(draws++), 'buffer').readUInt32LE() / 2 ** 32;
/** A standard normal draw, by the Box-Muller transform. */
const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
/** Earlier items come more often. */
const pick = <T>(items: readonly T[]): T => items[Math.floor(random() ** 1.5 * items.length)]!;
const dayIn2025 = (): string => new Date(Date.UTC(2025, 0, 1 + Math.floor(365 * random()))).toISOString().slice(0, 10);
const emailOf = (person: number): string => `p${person}@example.org`;
const write = (name: string, header: string, rows: readonly (readonly unknown[])[]): void =>
  writeFileSync(
    join(import.meta.dirname, '../../examples/try', name),
    `${[header, ...rows.map((row) => row.join(','))].join('\n')}\n`,
  );

const DIAGNOSES = ['hypertension', 'diabetes', 'asthma', 'kidney disease'];
const PRICES = { painkiller: 4.5, vitamins: 9, 'test strips': 18, inhaler: 24 };
const PATIENTS = 3000;

const patients = (first: number): unknown[][] =>
  Array.from({ length: PATIENTS }, (_, i) => {
    const sex = random() < 0.53 ? 'F' : 'M';
    const age = Math.round(Math.min(89, Math.max(20, 58 + 15 * normal())));
    const diagnosis = pick(DIAGNOSES);
    const usual = (sex === 'F' ? 0.8 : 1.1) + (diagnosis === 'kidney disease' ? 0.4 : 0);
    const creatinine = random() < 0.02 ? '' : Math.min(2, usual * Math.exp(0.15 * normal())).toFixed(2);
    return [i + 1, emailOf(first + i), sex, age, random() < 0.22, creatinine, dayIn2025(), diagnosis];
  });

/** Most customers are patients of one of the clinics. */
const purchases = (): unknown[][] =>
  Array.from({ length: 2500 }, (_, i) =>
    Array.from({ length: pick([1, 2, 3]) }, () => {
      const [product, price] = pick(Object.entries(PRICES));
      return [i + 1, emailOf(3 * i), dayIn2025(), product, (price * (0.8 + 0.4 * random())).toFixed(2)];
    }),
  ).flat();

const HEADER = 'id,email,sex,age,smoker,creatinine,enrolled,diagnosis';
write('north.csv', HEADER, patients(0));
write('south.csv', HEADER, patients(PATIENTS));
write('pharmacy/purchase.csv', 'id,email,day,product,price', purchases());
