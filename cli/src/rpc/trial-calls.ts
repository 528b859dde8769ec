/**
 * Runs `try`, `fit`, `audience` and `study` for the Python package. A call's first parameter
 * describes its data frames, and the others are command-line arguments. Each function returns what
 * `-o json` would print, and throws ScsError.
 */
import * as z from 'zod';
import type { Note } from '@scs/protocol/core';
import type { AskOptions } from '@scs/client';
import { fitExplanationOf, fitIn, fitWarnings } from '@scs/client/fit';
import { lookupsOfObjects, modelsOfObjects } from '@scs/client/planner';
import { fitJson } from '@scs/client/results';
import { answerIn, answerJson, type PrintableAnswer } from '@scs/client/sql';
import { studyExplanation, studyJson } from '@scs/client/study';
import type { KeptRecords } from '@scs/trial';
import { AUDIENCE_OPTIONS } from '../audience/options.ts';
import { FIT_OPTIONS, fitOptions, fitStatement } from '../fit/options.ts';
import { fitFiles } from '../fit/run.ts';
import { invocationOf, type ProcessIo } from '../shell/command.ts';
import { sourceOption } from '../sql/options.ts';
import { STUDY_OPTIONS } from '../study/options.ts';
import { runStudy } from '../study/run.ts';
import { TRY_OPTIONS } from '../try/options.ts';

export interface TrialCall {
  readonly params: readonly unknown[];
  readonly io: ProcessIo;
  readonly open: KeptRecords['open'];
  /** Python decides by their codes which sentences it raises as warnings. */
  readonly onNotes: (notes: readonly Note[]) => void;
}

const byName = <T extends z.ZodType>(value: T) => z.record(z.string(), value);
const Frames = z.object({
  // The library checks a lookup's rows.
  lookups: z.custom<NonNullable<AskOptions['lookups']>>(),
  models: byName(z.looseObject({})).default({}),
  /** The types of the frames' columns, by file and then by column. */
  types: byName(byName(z.enum(['float', 'text']))),
});

/**
 * Splits a call into flags, lookups and hooks. The hooks take no progress lines, because Python
 * would show them as warnings, after the wait.
 */
const inputsOf = ({ params: [frames, ...flags], open, onNotes }: TrialCall) => {
  const { lookups, models, types: typesByFile } = Frames.parse(frames);
  // A data frame marks missing values itself, so no text, not even "null", counts as missing.
  const mappings = Object.entries(typesByFile).map(([file, types]) => ({ file, types, settings: { missing: [] } }));
  return {
    flags: flags.map(String),
    lookups: lookupsOfObjects(lookups),
    models: modelsOfObjects(models),
    hooks: { mappings, open, onNotes, tool: 'python' as const },
  };
};

const replyWith = (given: PrintableAnswer, { io, onNotes }: TrialCall): unknown => {
  const answer = answerIn('python', given);
  onNotes([...answer.warnings, ...answer.tables.flatMap(({ notes }) => notes)]);
  return answerJson(answer, io.now());
};

export const report = async (call: TrialCall): Promise<unknown> => {
  const { flags, hooks, ...own } = inputsOf(call);
  const invocation = await invocationOf({ words: ['try'], options: TRY_OPTIONS, arguments: 1 }, flags, call.io);
  // Imported here, because a group's studies must work where DuckDB is not installed.
  const { tryReport } = await import('../try/run.ts');
  return replyWith(await tryReport(invocation, own, hooks), call);
};

export const audience = async (call: TrialCall): Promise<unknown> => {
  const { flags, hooks, ...own } = inputsOf(call);
  const invocation = await invocationOf(
    { words: ['audience'], options: AUDIENCE_OPTIONS, arguments: 1 },
    flags,
    call.io,
  );
  const { audienceInFiles } = await import('../audience/in-files.ts');
  const source = { ...(await sourceOption(invocation, 'audience')), ...own };
  return replyWith(await audienceInFiles(invocation, source, hooks), call);
};

export const fit = async (call: TrialCall): Promise<unknown> => {
  const { flags, lookups, hooks } = inputsOf(call);
  const invocation = await invocationOf({ words: ['fit'], options: FIT_OPTIONS, arguments: 2 }, flags, call.io);
  const options = fitOptions(invocation);
  const outcome = await fitFiles(invocation, { ...(await fitStatement(invocation)), lookups }, options, hooks);
  if ('quote' in outcome) return fitExplanationOf(outcome.quote, 'python');
  const answer = fitIn('python', outcome.answer);
  call.onNotes(fitWarnings(answer));
  return fitJson(answer, invocation.now());
};

export const study = async (call: TrialCall): Promise<unknown> => {
  const { flags, hooks } = inputsOf(call);
  const invocation = await invocationOf({ words: ['study'], options: STUDY_OPTIONS }, flags, call.io);
  const outcome = await runStudy(invocation, hooks);
  return 'quote' in outcome ? studyExplanation(outcome.quote) : JSON.parse(studyJson(outcome.result, invocation.now()));
};
