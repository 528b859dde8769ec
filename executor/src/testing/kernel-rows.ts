/** For tests: runs operators on people who have only a number of records. */
import { Batch, batchBytes, newMemory } from '../kernel/batch.ts';
import { Program } from '../kernel/program.ts';
import { addRows, type RowOperators } from '../kernel/rows.ts';

const CAPACITY = { records: 100, people: 1, recordsPerPerson: 100 };
const RANGE = { low: -(2 ** 53), high: 2 ** 53 };

/** Each call of `rowsOf` runs the next person, in a memory that began with other bytes than 0. */
export const kernelRows = (columns: number, operators: RowOperators) => {
  const program = new Program(['table']);
  const ranges = Array.from({ length: columns }, () => RANGE);
  const output = addRows(program, ranges, CAPACITY.records, operators);
  const memory = newMemory(batchBytes(program, CAPACITY));
  new Uint8Array(memory.buffer).fill(0xa5);
  const batch = new Batch(program, CAPACITY, memory);
  const rowsOf = (records: number): number[][] => {
    batch.groups.fill(0);
    batch.arrange(records, 1);
    batch.run(0);
    const [length = 0, ...numbers] = output(batch.memory);
    return Array.from({ length }, (_, row) => numbers.slice(row * columns, (row + 1) * columns));
  };
  return { program, rowsOf };
};
