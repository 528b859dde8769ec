/** For tests: runs operators that read no record. */
import { Batch, batchBytes, newMemory } from '../../kernel/batch.ts';
import { fixedSize, resized, word, type Word } from '../../kernel/for-operators.ts';
import { Program } from '../../kernel/program.ts';
import type { Whole } from '../whole.ts';

const NOBODY = { records: 0, people: 1, recordsPerPerson: 0 };

/** The numbers of each of so many turns. Throws if one is outside of its range. */
export const evaluated = (turns: number, numbersAt: (turn: Word) => readonly Whole[]): bigint[][] => {
  const program = new Program(['none']);
  const outputs = numbersAt(0).map((range) => ({ ...range, region: program.region(2 * turns) }));
  program.add((_, routine) =>
    routine.loop(fixedSize(turns), (turn) => {
      for (const [i, { words }] of numbersAt(turn).entries())
        for (const [half, part] of resized(words, 2).entries())
          routine.write(outputs[i]!.region.store(word.add(word.multiply(turn, 2), half), part));
    }),
  );
  const batch = new Batch(program, NOBODY, newMemory(batchBytes(program, NOBODY)));
  batch.run(0);
  return Array.from({ length: turns }, (_, turn) =>
    outputs.map(({ region, low, high }) => {
      const [lower, upper] = region.words(batch.memory).subarray(2 * turn);
      const number = (upper! << 64n) + BigInt.asUintN(64, lower!);
      if (number < low || number > high) throw new RangeError(`${number} is outside of its range`);
      return number;
    }),
  );
};
