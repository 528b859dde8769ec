/** Tries the statement of each seed. A seed also decides its world, so it can be tried again alone. */
import { isBlank, oracleOf } from './oracle.ts';
import { shrunk, textsOf, type Texts } from './sql.ts';
import type { Purpose } from './draw.ts';
import { statementOf } from './statements.ts';
import { System } from './system.ts';
import { verdictOn, type Verdict } from './verdict.ts';
import { worldOf } from './world.ts';

const SEEDS_OF_WORLD = 500;

export interface Trial extends Verdict {
  readonly seed: number;
  readonly purpose: Purpose;
  /** A statement that differed or failed is shrunk. */
  readonly text: string;
}

export const isFault = ({ outcome }: Verdict): boolean => outcome === 'differed' || outcome === 'failed';

/** `seeds` should rise, because each change of world imports its files. */
export async function* trials(seeds: Iterable<number>, shrinks = true): AsyncGenerator<Trial> {
  const remaining = Iterator.from(seeds);
  for (let next = remaining.next(); !next.done;) {
    const number = Math.floor(next.value / SEEDS_OF_WORLD);
    const world = worldOf(number);
    using system = await System.of(world);
    await using oracle = await oracleOf(world);
    for (; !next.done && Math.floor(next.value / SEEDS_OF_WORLD) === number; next = remaining.next()) {
      const seed = next.value;
      const statement = statementOf(world, seed);
      const { purpose, tree } = statement;
      const judge = (texts: Texts): Promise<Verdict> => verdictOn(texts, statement, system, oracle);
      const whole = textsOf(tree);
      // An answer without values shows little, so most such statements are passed over.
      if (seed % 4 !== 0 && isBlank(await oracle(whole.oracle))) continue;
      const first = await judge(whole);
      const isSameFault = async (texts: Texts): Promise<boolean> => (await judge(texts)).outcome === first.outcome;
      const texts = isFault(first) && shrinks ? await shrunk(tree, isSameFault) : whole;
      yield { seed, purpose, text: texts.scs, ...(texts === whole ? first : await judge(texts)) };
    }
  }
}
