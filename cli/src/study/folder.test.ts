import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PlayedGroup, studyOf } from '@scs/client/testing/played-group.ts';
import { symphony } from '../testing/cli.ts';
import { readRecord, tasksSavedIn } from './folder.ts';

const aFolder = async () => {
  const group = await PlayedGroup.start();
  const path = join(group.folder, 'results');
  const flags = Object.entries(group.flags()).map(([name, value]) => `--${name}=${value}`);
  const study = (input: string, ...more: string[]) =>
    symphony(['study', '-f', '-', '--out', path, ...flags, ...more], { input });
  const verify = (...more: string[]) => symphony(['verify', '-f', path, ...flags, ...more]);
  return { group, path, study, verify };
};

test("a removed step's files go, while its proof and the user's own files stay", async () => {
  const { group, path, study } = await aFolder();
  await study(studyOf('flow', 'crude'));
  writeFileSync(join(path, 'notes.txt'), '');
  group.tasks.clear();
  expect(await study(studyOf('flow'))).toMatchObject({ code: 0 });
  expect(group.paidSteps).toEqual(['flow', 'crude']);
  const { files } = await readRecord(path);
  expect(files.toSorted()).toEqual(['flow.csv', 'flow.svg', 'report.html', 'results.json', 'study.yaml']);
  expect(['crude.csv', 'notes.txt'].map((name) => existsSync(join(path, name)))).toEqual([false, true]);
  expect(readFileSync(join(path, 'study.yaml'), 'utf8')).toBe(studyOf('flow'));
  expect(await tasksSavedIn(path)).toHaveLength(2);
  expect((await study(studyOf('flow').replace('mortality', 'other'))).err).toContain('holds the study mortality');
  expect((await study(studyOf('flow'), '--data=any.csv')).err).toContain("holds a group's results");
});

test("nothing is paid for a folder that can't be written", async () => {
  const { group, study } = await aFolder();
  expect(await study(studyOf('flow'), '--out', join(group.folder, 'kubeconfig', 'below'))).toMatchObject({ code: 1 });
  expect(group.created).toEqual([]);
});

test("after a change of keys, --old-keys writes and verifies release 7's folder", async () => {
  const { group, path, study, verify } = await aFolder();
  cpSync(join(import.meta.dirname, '../testing/format-7/study'), path, { recursive: true });
  const renewed = `--keys=${await group.newKeys('renewed')}`;
  const old = `--old-keys=${group.keys}`;
  expect((await study(studyOf('flow'), renewed)).err).toContain('--old-keys FOLDER');
  expect(await study(studyOf('flow'), renewed, old)).toMatchObject({ code: 0 });
  expect(await verify(renewed, old)).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^ok +numbers[^]*^ok +files/m),
  });
  expect(group.created).toEqual([]);
});
