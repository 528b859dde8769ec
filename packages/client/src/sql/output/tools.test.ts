import { expect, test } from 'vitest';
import { MORE_BUDGET, noteOf, prefixedNote, withAdvice, type Advice } from '@scs/protocol/core';
import { briefText } from './brief-notes.ts';
import { messageIn, noteInStudy, type Tool } from './tools.ts';

test.each<[Tool, string, string]>([
  ['command', 'Bad. Give --bound.', 'Bad. Give --bound.'],
  ['result', 'Bad, and --fresh helps.', 'Bad, and sql --fresh helps.'],
  ['study', 'Use --until, option by or a larger --budget.', 'Use the field until, the field by or a larger budget.'],
  ['study', 'Bad. --bound "sum(a.b)=1.5" helps. So may --max-fee.', 'Bad. So may --max-fee.'],
  ['study', 'Leave out --quorum.', 'Leave out --quorum.'],
  ['console', 'Give a larger --budget, or --budget 9%.', 'Give a larger budget, or a budget of 9%.'],
  ['console', 'Old, and --fresh asks. Or use --clip.', 'Old, and "Ask again" asks.'],
  ['console', 'No --constructor, and no --by-hand.', 'No --constructor, and no --by-hand.'],
])('%s words "%s"', (tool, message, expected) => expect(messageIn(tool, message)).toBe(expected));

const SHARE = { setting: 'budget', share: '26%' } as const;
const BOUND = { setting: 'bound', flags: '--bound "x=9"' } as const;

test.each<[Tool, Advice['remedy'], string]>([
  ['command', MORE_BUDGET, 'Give a larger --budget.'],
  ['command', SHARE, 'For less noise, try --budget 26%.'],
  ['command', BOUND, 'To clip less, give --bound "x=9".'],
  ['console', SHARE, 'For less noise, try a budget of 26%.'],
  ['console', BOUND, 'Give a larger budget.'],
  ['result', MORE_BUDGET, 'Ask again with a larger budget.'],
  ['study', BOUND, 'Give this step a larger budget.'],
  ['study', 'Lower --until.', 'Lower the field until.'],
])('%s words the remedy %j, whatever the text says', (tool, remedy, expected) => {
  const note = prefixedNote('north: ', withAdvice(noteOf('target-missed', 'Any --words.'), 'Bad.', remedy));
  expect(briefText(note, { tool })).toBe(`north: Bad. ${expected}`);
});

test("a note's own text for studies keeps its prefix", () => {
  const note = prefixedNote('Bad. ', { ...noteOf('not-converged', 'More --rounds.'), inStudy: 'Raise rounds.' });
  expect(noteInStudy(note).text).toBe('Bad. Raise rounds.');
});
