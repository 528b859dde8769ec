/**
 * `make fuzz` tries statements until so many accepted ones agree in a row. It prints each fault, shrunk, and then starts
 * counting again. `--seed` chooses the first statement, and `--accepted 1` tries that one again.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { isFault, trials, type Trial } from './fuzz.ts';

const PROGRESS_EVERY = 500;

const { values } = parseArgs({ options: { seed: { type: 'string' }, accepted: { type: 'string', default: '20000' } } });
const first = Number(values.seed ?? randomInt(1_000_000) * 1000);

function* seedsFrom(start: number): Generator<number> {
  for (let seed = start; ; seed++) yield seed;
}

const tried: Omit<Trial, 'text' | 'detail'>[] = [];
const summary = (): string =>
  Array.from(
    Map.groupBy(tried, ({ purpose }) => purpose),
    ([purpose, own]) => {
      const outcomes = Map.groupBy(own, ({ outcome }) => outcome);
      const counts = Array.from(outcomes, ([outcome, { length }]) => `${length} ${outcome}`);
      return `  ${purpose}: ${counts.join(', ')}; ${own.filter(({ hasValues }) => hasValues).length} answers had values`;
    },
  ).join('\n');

console.log(`Trying the statements from seed ${first} on.`);
let inARow = 0;
for await (const { text, detail, ...trial } of trials(seedsFrom(first))) {
  tried.push(trial);
  if (trial.outcome === 'agreed') inARow++;
  if (isFault(trial)) {
    console.log(`\nThe ${trial.purpose} of seed ${trial.seed} ${trial.outcome}:\n  ${text}\n  ${detail}\n`);
    inARow = 0;
    process.exitCode = 1;
  }
  if (inARow >= Number(values.accepted)) break;
  if (tried.length % PROGRESS_EVERY === 0) console.log(`${tried.length} tried, and ${inARow} agreed in a row.`);
}
console.log(
  `${inARow} accepted statements agreed in a row, of the seeds ${first} to ${tried.at(-1)!.seed}.\n${summary()}`,
);
