/**
 * Keeps saved questions as files of SQL. The browser's storage would lose them, because each start
 * of the console has another port and so another origin. A last line of comment has the settings
 * that differ from the defaults.
 */
import { randomUUID } from 'node:crypto';
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { fileReadError, isErrno, readText, ScsError } from '@scs/client/core';
import type { ConsoleSettings } from '../settings.ts';
import type { SavedQuestion, SavedQuestions } from '../api-sql.ts';
import { typedInput } from '../field-problems.ts';
import { request } from '../requests.ts';
import { questionKey, statedSettings } from '../sql-question.ts';
import { SqlForm } from './sql-asking.ts';

const ENDING = '.sql';
const MAX_NAME_BYTES = 200;
const Name = z.object({ name: z.string() });
const Settings = SqlForm.omit({ sql: true, namespace: true, fresh: true }).exactPartial();
const Saving = Name.extend({ ...Settings.shape, sql: z.string(), replace: z.boolean() });

const SETTINGS_MARK = '-- Settings in the console:';
const SETTINGS_LINE = new RegExp(String.raw`(?<=^|\n)${SETTINGS_MARK}(.*)\s*$`);

const textOf = (question: SavedQuestion): string => {
  const sql = question.sql.trimEnd();
  const settings = JSON.stringify(statedSettings(question));
  // A text that itself ends in such a line would otherwise open with that line's settings.
  return settings === '{}' && !SETTINGS_LINE.test(sql) ? `${sql}\n` : `${sql}\n${SETTINGS_MARK} ${settings}\n`;
};

/** Throws ScsError, also for settings that can't be read: the question would be asked under others. */
const readQuestion = async (folder: string, name: string): Promise<SavedQuestion> => {
  const path = join(folder, name + ENDING);
  const text = await readText(path, 'SQL');
  const line = SETTINGS_LINE.exec(text);
  if (!line) return { name, sql: text };
  try {
    const settings = statedSettings(Settings.strict().parse(JSON.parse(line[1]!)));
    return { name, sql: text.slice(0, line.index), ...settings };
  } catch {
    throw new ScsError(
      'FileUnreadable',
      `The settings in the last line of ${path} are not valid. Correct or remove it.`,
    );
  }
};

export const questionFolder = ({ variable }: ConsoleSettings, given: string | undefined): string => {
  const data = variable('XDG_DATA_HOME') ?? join(variable('HOME') ?? homedir(), '.local/share');
  return resolve(given ?? join(data, 'symphony/questions'));
};

const pathOf = (folder: string, name: string): string => {
  if (/^[^./\\\p{Cc}][^/\\\p{Cc}]*$/u.test(name) && Buffer.byteLength(name) <= MAX_NAME_BYTES)
    return join(folder, name + ENDING);
  throw new ScsError(
    'NameInvalid',
    'The name becomes that of a file. Keep it short, without a slash or a leading dot.',
  );
};

export const savedQuestions = async (folder: string): Promise<SavedQuestions> => {
  const files = await readdir(folder).catch((cause: unknown) => {
    if (isErrno(cause, 'ENOENT')) return [];
    throw fileReadError(cause, folder, 'a folder of questions');
  });
  const questions: SavedQuestion[] = [];
  const unreadable: string[] = [];
  for (const file of files
    .filter((one) => one.endsWith(ENDING) && !one.startsWith('.'))
    .toSorted((a, b) => a.localeCompare(b)))
    try {
      questions.push(await readQuestion(folder, file.slice(0, -ENDING.length)));
    } catch (cause) {
      if (!(cause instanceof ScsError)) throw cause;
      unreadable.push(cause.message);
    }
  return { folder, questions, unreadable };
};

/** Runs a change of the folder, and returns its questions afterwards. */
const changing = async (folder: string, change: () => Promise<void>): Promise<SavedQuestions> => {
  await change().catch((cause: unknown) => {
    if (cause instanceof ScsError || !(cause instanceof Error && 'code' in cause)) throw cause;
    throw new ScsError(
      'FileUnwritable',
      `${cause.message}. Start the console with another folder: --questions FOLDER.`,
    );
  });
  return savedQuestions(folder);
};

export const saveQuestion = (folder: string, input: unknown): Promise<SavedQuestions> =>
  changing(folder, async () => {
    const { replace, ...question } = typedInput(Saving, input);
    const { name } = question;
    const path = pathOf(folder, name);
    const earlier = await readQuestion(folder, name).catch(() => undefined);
    if (earlier && questionKey(earlier) === questionKey(question)) return;
    await mkdir(folder, { recursive: true, mode: 0o700 });
    // A full disk must not cost the earlier text, so a replacement is written beside it first.
    const writtenPath = replace ? join(folder, `.${randomUUID()}`) : path;
    await writeFile(writtenPath, textOf(question), { flag: 'wx' }).catch((cause: unknown) => {
      throw isErrno(cause, 'EEXIST')
        ? new ScsError('AlreadyExists', `A different question is saved as "${name}".`)
        : cause;
    });
    if (replace) await rename(writtenPath, path);
  });

export const forgetQuestion = (folder: string, input: unknown): Promise<SavedQuestions> =>
  changing(folder, async () => rm(pathOf(folder, request(Name, input).name), { force: true }));
