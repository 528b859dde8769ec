/**
 * Writes the sample files of examples/try: the patients of two clinics, and a pharmacy's purchases.
 * Everybody in them is made up. Any change to the order of the random draws changes the files.
 */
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

type Row = readonly (string | number | boolean)[];

const writeCsv = (name: string, header: string, rows: readonly Row[]): void => {
  const lines = [header, ...rows.map((row) => row.join(','))];
  writeFileSync(join(import.meta.dirname, '../../examples/try', name), `${lines.join('\n')}\n`);
};

const DIAGNOSES = ['hypertension', 'diabetes', 'asthma', 'kidney disease'];
const PRICES = { painkiller: 4.5, vitamins: 9, 'test strips': 18, inhaler: 24 };
const PATIENTS_PER_CLINIC = 3000;
const CUSTOMERS = 2500;
const FEMALE_SHARE = 0.53;
const SMOKER_SHARE = 0.22;
const AGE = { mean: 58, deviation: 15, min: 20, max: 89 };
/** The levels are in mg/dL, and log-normal around the median of the patient's group. */
const CREATININE = {
  medianBySex: { F: 0.8, M: 1.1 },
  kidneyDiseaseRise: 0.4,
  logDeviation: 0.15,
  max: 2,
  missingShare: 0.02,
};

const drawAge = (): number => {
  const age = AGE.mean + AGE.deviation * normal();
  return Math.round(Math.min(AGE.max, Math.max(AGE.min, age)));
};

const drawCreatinine = (sex: 'F' | 'M', diagnosis: string): string => {
  if (random() < CREATININE.missingShare) return '';
  let median = CREATININE.medianBySex[sex];
  if (diagnosis === 'kidney disease') median += CREATININE.kidneyDiseaseRise;
  const level = median * Math.exp(CREATININE.logDeviation * normal());
  return Math.min(CREATININE.max, level).toFixed(2);
};

const PATIENT_HEADER = 'id,email,sex,age,smoker,creatinine,enrolled,diagnosis';
const drawPatient = (id: number, person: number): Row => {
  const sex = random() < FEMALE_SHARE ? 'F' : 'M';
  const age = drawAge();
  const diagnosis = pick(DIAGNOSES);
  const creatinine = drawCreatinine(sex, diagnosis);
  const isSmoker = random() < SMOKER_SHARE;
  return [id, emailOf(person), sex, age, isSmoker, creatinine, dayIn2025(), diagnosis];
};

const PURCHASE_HEADER = 'id,email,day,product,price';
const drawPurchase = (customerId: number, person: number): Row => {
  const [product, listPrice] = pick(Object.entries(PRICES));
  const day = dayIn2025();
  // A customer pays within 20 % of the list price.
  const price = listPrice * (0.8 + 0.4 * random());
  return [customerId, emailOf(person), day, product, price.toFixed(2)];
};

const patients = (firstPerson: number): Row[] =>
  Array.from({ length: PATIENTS_PER_CLINIC }, (_, i) => drawPatient(i + 1, firstPerson + i));

/** Every third person is a customer, so most customers are patients of one of the clinics. */
const purchases = (): Row[] => {
  const rows: Row[] = [];
  for (let customer = 0; customer < CUSTOMERS; customer++) {
    const purchaseCount = pick([1, 2, 3]);
    for (let i = 0; i < purchaseCount; i++) rows.push(drawPurchase(customer + 1, 3 * customer));
  }
  return rows;
};

writeCsv('north.csv', PATIENT_HEADER, patients(0));
writeCsv('south.csv', PATIENT_HEADER, patients(PATIENTS_PER_CLINIC));
writeCsv('pharmacy/purchase.csv', PURCHASE_HEADER, purchases());
