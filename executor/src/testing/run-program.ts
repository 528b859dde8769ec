/** Runs a program of the kernel on people whose records have one number each, without a scan. */
import { Batch, batchBytes, newMemory } from '../kernel/batch.ts';
import type { Person, Word } from '../kernel/for-operators.ts';
import type { Program } from '../kernel/program.ts';

const CAPACITY = { records: 200, people: 4, recordsPerPerson: 50 };
export type Records = readonly (number | null)[];

/** The memory begins with bytes that tell of the other people, also under each NULL. */
export const run = (program: Program, people: readonly Records[]): Batch => {
  const memory = newMemory(batchBytes(program, CAPACITY));
  new Uint8Array(memory.buffer).fill(people.length);
  const batch = new Batch(program, CAPACITY, memory);
  const records = people.flatMap((own, person) => own.map((number) => ({ person, number })));
  for (const [i, { person, number }] of records.entries()) {
    batch.groups[i + 1] = person;
    for (const { numbers, known } of batch.columns) {
      known[i + 1] = Number(number !== null);
      if (number !== null) numbers[i + 1] = number;
    }
  }
  batch.arrange(records.length, people.length);
  for (const person of people.keys()) batch.run(person);
  return batch;
};

export const numberAt = (person: Person, row: Word): Word =>
  person.column({ kind: 'day', table: 0, from: 'x' }, row).number;
