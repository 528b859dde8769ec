/** A hospital's own list of patients. The simulated year holds every answer against it. */
export const TABLE = 'study.patient';
export const PATIENTS = 1500;
/** The true coefficient of `smoker` in a logistic model of `died`: the odds are 1 and 1/4. */
export const SMOKING_EFFECT = Math.log(4);

export const tableFile = (laterColumns: readonly string[]): string => `table: study
---
table: ${TABLE}
rows: one-per-subject
columns:
  age: { type: integer, range: [40, 80] }
${['smoker', 'died', ...laterColumns].map((column) => `  ${column}: boolean`).join('\n')}
`;

export const nameOf = (patient: number): string => `patient-${patient}@example.org`;
/** The value of every column that is added later. */
export const hasFinding = (patient: number): boolean => patient % 3 === 0;

/** An export has everybody from `first` on, as the hospital's database knows of no erasure. */
export const exportOf = (patients: number, laterColumns: readonly string[], first = 0): string => {
  const rows = Array.from({ length: patients }, (_, patient) => {
    const smokes = patient % 20 < 10;
    const died = patient % 10 < (smokes ? 5 : 2);
    const age = 40 + (Math.floor(patient / 20) % 40);
    return [nameOf(patient), age, smokes, died, ...laterColumns.map(() => hasFinding(patient))];
  });
  return [['subject', 'age', 'smoker', 'died', ...laterColumns], ...rows.slice(first)]
    .map((row) => `${row.join()}\n`)
    .join('');
};
