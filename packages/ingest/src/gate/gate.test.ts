import { expect, test } from 'vitest';
import { ImportError } from '../import-error.ts';
import { importNote } from '../import-note.ts';
import { ownerOnly } from '../progress.ts';
import { ownersMessage, passGate } from './gate.ts';

const guest = importNote('person-placeholder', { column: 'card' })`${70} rows name nobody${ownerOnly(' but 4711')}`;

const refusalOf = (...given: Parameters<typeof passGate>): ImportError | undefined => {
  try {
    return void passGate(...given);
  } catch (error) {
    return error instanceof ImportError ? error : undefined;
  }
};

test('only the owner learns the counts and values of a refusal', () => {
  const refusal = refusalOf([guest], {})!;
  expect(refusal.message).not.toMatch(/\d/);
  expect(refusal.message).toContain('accept: ["person-placeholder:card"]');
  expect(ownersMessage(refusal)).toContain('70 rows name nobody but 4711');
});

test('an accepted doubt leaves no value in the notes, and covers no other column', () => {
  expect(passGate([guest], { accept: ['person-placeholder:card'] })).toMatchObject([
    { text: 'the mapping accepts person-placeholder:card' },
  ]);
  expect(refusalOf([guest], { accept: ['person-placeholder:email'] })?.code).toBe('FileInDoubt');
});

test('a certain fault cannot be accepted', () => {
  const refusal = refusalOf([importNote('beyond-size-band')`too many`], { accept: ['beyond-size-band'] })!;
  expect(ownersMessage(refusal)).not.toContain('accept');
});
