/** The warnings that precede the numbers of `spec.query` and `spec.compute` in every format. */
import { noteOf, withAdvice, type Note } from '@scs/protocol/core';
import type { TaskResult } from '@scs/protocol/task';
import type { ResultFacts } from '../result/facts.ts';
import { displayCount, displayMeasure, measureName } from './measures.ts';
import { vectorSums } from './vector.ts';
import { incompleteNotes, unconfirmedNotes } from '../result/notes.ts';

const MAX_NAMED_NUMBERS = 5;

const noiseWarning = (result: TaskResult, { plan }: ResultFacts): Note | undefined => {
  const ofCells = result.cells.flatMap((cell) => {
    if (cell.count === undefined) return [];
    const measures = (result.measures ?? []).filter(
      (_, measureIndex) => displayMeasure(result, cell, measureIndex).mostlyNoise,
    );
    return [...(displayCount(result, cell.count).mostlyNoise ? ['count'] : []), ...measures.map(measureName)].map(
      (name) => `${name} (${cell.label})`,
    );
  });
  const ofVector = vectorSums(result, plan).flatMap(({ name, mostlyNoise }) => (mostlyNoise ? [name] : []));
  const names = [...ofCells, ...ofVector];
  if (names.length === 0) return undefined;
  const more = names.length > MAX_NAMED_NUMBERS ? ` and ${names.length - MAX_NAMED_NUMBERS} more` : '';
  const fault = `Mostly noise: ${names.slice(0, MAX_NAMED_NUMBERS).join(', ')}${more}.`;
  if (ofVector.length > 0 && result.vector!.length > 1)
    return noteOf(
      'mostly-noise',
      `${fault} All numbers of a vector get the noise that its largest needs: ask for small ones in a task of their own.`,
    );
  const note = noteOf('mostly-noise', `${fault} Raise epsilon, lower the bounds, or ask about more people.`);
  return withAdvice(note, fault, 'Ask again with a larger epsilon.');
};

export const resultWarnings = (result: TaskResult, facts: ResultFacts): Note[] =>
  [
    facts.notes ?? [],
    incompleteNotes(facts.coverage),
    unconfirmedNotes(facts.unconfirmed),
    noiseWarning(result, facts) ?? [],
  ].flat();
