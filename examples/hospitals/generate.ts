/**
 * Makes up 100,000 patients, the same ones each time. `node generate.ts FOLDER` writes a folder for
 * each hospital, with a CSV file for each table of tables.yaml.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const HOSPITALS = { alder: 45_000, birch: 35_000, cedar: 20_000 };
const HEADINGS = {
  patient: 'id,sex,age,smoker,creatinine,enrolled,follow_up,died',
  visit: 'id,visit,ward,admitted,discharged',
  diagnosis: 'id,visit,code,seen',
  prescription: 'id,drug,started',
};
type Table = keyof typeof HEADINGS;
type Write = (table: Table, ...cells: readonly (string | number | boolean)[]) => void;

/** Times are days since the study began. People enrol in its first three years. */
const START = Date.UTC(2019, 0, 1);
const ENROLMENT_DAYS = 1096;
const STUDY_DAYS = 2191;
const timeOf = (days: number): string => new Date(START + days * 86_400_000).toISOString().slice(0, 19);
const dayOf = (days: number): string => timeOf(days).slice(0, 10);

/** This is the generator Mulberry32. Its numbers lie between 0 and 1, and are neither. */
let state = 47;
const uniform = (): number => {
  state = (state + 0x6d2b79f5) | 0;
  let bits = Math.imul(state ^ (state >>> 15), state | 1);
  bits ^= bits + Math.imul(bits ^ (bits >>> 7), bits | 61);
  return (((bits ^ (bits >>> 14)) >>> 0) + 0.5) / 2 ** 32;
};
const chance = (probability: number): boolean => uniform() < probability;
const randomBelow = (limit: number): number => Math.floor(uniform() * limit);
/** A standard normal number, by the Box-Muller transform. */
const normal = (): number => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
/** The exponentially distributed wait for an event. */
const daysUntil = (yearlyRate: number): number => (-365.25 * Math.log(uniform())) / yearlyRate;
const clamp = (low: number, high: number, value: number): number => Math.min(high, Math.max(low, value));
/** Each item is twice as likely as the next, and the last takes what is left. */
const pick = (items: readonly string[]): string =>
  items[Math.min(items.length - 1, Math.floor(-Math.log2(uniform())))] ?? '';

interface Patient {
  readonly isMale: boolean;
  readonly age: number;
  readonly smokes: boolean;
  readonly hasDiabetes: boolean;
  readonly creatinine: number;
}

const aPatient = (): Patient => {
  const isMale = chance(0.48);
  const age = clamp(18, 100, Math.round(58 + 15 * normal()));
  const hasDiabetes = chance(0.004 * age + (isMale ? 0.03 : 0));
  const typical = (isMale ? 1.02 : 0.8) * Math.exp(0.004 * (age - 60)) * (hasDiabetes ? 1.2 : 1);
  const creatinine = Number(clamp(0.4, 2.5, typical * Math.exp(0.27 * normal())).toFixed(2));
  return { isMale, age, smokes: chance(isMale ? 0.24 : 0.17), hasDiabetes, creatinine };
};

/** Hazards are proportional, and nothing but these three columns changes them. */
const yearlyDeathRate = ({ age, isMale, creatinine }: Patient): number =>
  0.02 * Math.exp(0.06 * (age - 60) + (isMale ? 0.35 : 0) + 0.7 * (creatinine - 1));
const YEARLY_DROPOUT_RATE = 0.03;

interface Illness {
  readonly risk: (patient: Patient) => number;
  readonly codes: readonly string[];
  readonly drugs?: readonly string[];
}
const ILLNESSES: readonly Illness[] = [
  { risk: ({ age }) => 0.006 * age, codes: ['I10'], drugs: ['ramipril', 'amlodipine'] },
  {
    risk: ({ hasDiabetes }) => Number(hasDiabetes),
    codes: ['E11.9', 'E11.6', 'E11.2', 'E10.9'],
    drugs: ['metformin', 'insulin', 'gliclazide'],
  },
  { risk: ({ age }) => 0.004 * age, codes: ['E78.5'], drugs: ['atorvastatin'] },
  { risk: () => 0.17, codes: ['M54.5'], drugs: ['paracetamol'] },
  { risk: ({ isMale }) => (isMale ? 0.07 : 0.12), codes: ['F32.9'], drugs: ['sertraline'] },
  { risk: ({ smokes }) => (smokes ? 0.25 : 0.06), codes: ['J44.9', 'J45.9'], drugs: ['salbutamol'] },
  { risk: ({ creatinine }) => (creatinine > 1.3 ? 0.5 : 0.01), codes: ['N18.3', 'N18.4', 'N19'] },
];

/** There are 5,000 further codes, and most of them are rare. */
const aRareIllness = (): Illness => {
  // The rank, from 0 to 4,999, has a chance that is about proportional to 1 / (rank + 10).
  const rank = Math.floor(10 * 501 ** uniform()) - 10;
  // A code such as R07.3 has one of 5 letters, 100 categories and 10 subcategories.
  const letter = 'KRSTZ'[rank % 5];
  const category = String(Math.floor(rank / 5) % 100).padStart(2, '0');
  const subcategory = Math.floor(rank / 500);
  return { risk: () => 1, codes: [`${letter}${category}.${subcategory}`] };
};

/** A patient who is in the study from the day `enrolled` on, for `followUp` days. */
interface Participant {
  readonly id: string;
  readonly patient: Patient;
  readonly enrolled: number;
  readonly followUp: number;
  readonly died: boolean;
}

const aParticipant = (id: string): Participant => {
  const patient = aPatient();
  const enrolled = randomBelow(ENROLMENT_DAYS);
  const death = daysUntil(yearlyDeathRate(patient));
  const lastContact = Math.min(STUDY_DAYS - enrolled, daysUntil(YEARLY_DROPOUT_RATE));
  const followUp = Math.ceil(Math.min(death, lastContact));
  return { id, patient, enrolled, followUp, died: death < lastContact };
};

const writePatient = ({ id, patient, enrolled, followUp, died }: Participant, write: Write): void => {
  const { isMale, age, smokes, creatinine } = patient;
  // Some patients were not asked whether they smoke.
  const smoker = chance(0.05) ? '' : smokes;
  write('patient', id, isMale ? 'M' : 'F', age, smoker, creatinine, dayOf(enrolled), followUp, died);
};

/** Each illness gives a visit with a diagnosis, and may give a second visit and a prescription. */
const writeIllnesses = ({ id, patient, enrolled, followUp }: Participant, write: Write): void => {
  let visits = 0;
  const writeVisit = (day: number): string => {
    visits++;
    const visit = `${id}-${visits}`;
    const ward = pick(['outpatient', 'emergency', 'inpatient']);
    const admitted = day + uniform();
    const stay = uniform() * (ward === 'inpatient' ? 9 : 0.2);
    write('visit', id, visit, ward, timeOf(admitted), timeOf(admitted + stay));
    return visit;
  };
  const illnesses = [...ILLNESSES, aRareIllness()].filter(({ risk }) => chance(risk(patient)));
  for (const { codes, drugs } of illnesses) {
    const seen = enrolled + randomBelow(followUp);
    const visit = writeVisit(seen);
    write('diagnosis', id, visit, pick(codes), dayOf(seen));
    if (chance(0.2)) writeVisit(seen + randomBelow(enrolled + followUp - seen));
    // Some drugs were started before the hospital recorded the diagnosis.
    const started = seen - 5 + randomBelow(45);
    if (drugs && chance(0.9) && started <= enrolled + followUp) write('prescription', id, pick(drugs), dayOf(started));
  }
};

for (const [hospital, patients] of Object.entries(HOSPITALS)) {
  const lines = new Map(Object.entries(HEADINGS).map(([table, headings]) => [table, [headings]]));
  const write: Write = (table, ...cells) => lines.get(table)?.push(cells.join(','));
  for (let number = 1; number <= patients; number++) {
    const participant = aParticipant(`${hospital}-${number}`);
    writePatient(participant, write);
    writeIllnesses(participant, write);
  }
  const folder = join(process.argv[2] ?? '.', hospital);
  mkdirSync(folder, { recursive: true });
  for (const [table, rows] of lines) writeFileSync(join(folder, `study.${table}.csv`), `${rows.join('\n')}\n`);
  const counts = [...lines].map(([table, rows]) => `${rows.length - 1} of study.${table}`);
  console.log(`${folder}: ${counts.join(', ')}`);
}
