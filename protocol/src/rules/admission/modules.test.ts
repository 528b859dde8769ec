import { expect, test } from 'vitest';
import { State } from '../../log/state.ts';
import type { TaskSpec } from '../../resources/task.ts';
import { aTask } from '../../testing/task.ts';
import { Draft } from '../common/draft.ts';
import { codeProblem, keepModule, moduleDue } from './modules.ts';

/** The text "abc" in base64, and its SHA-256 from FIPS 180-2. */
const CODE = 'YWJj';
const DIGEST = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
const named = { program: { digest: DIGEST } };
const query = aTask().spec();
const specWith = (fields: object): TaskSpec => ({ ...query, ...fields });

test.each([
  ['neither program nor code', {}, /^none$/],
  ['the code of its program', { compute: named, module: CODE }, /^none$/],
  ['code without a program', { module: CODE }, /the task names none/],
  ['a program without code', { compute: named }, /lacks the program's code/],
  ['code that is cut short', { compute: named, module: 'YWJ' }, /not base64/],
  ['other code', { compute: named, module: 'YWJk' }, /the program names ba7816/],
])('N5: the problem of a task with %s', (_, fields, problem) => {
  expect(codeProblem(specWith(fields)) ?? 'none').toMatch(problem);
});

test('T1: a module stays until the latest deadline of its tasks', () => {
  const draft = new Draft(new State());
  for (const until of [1_000, 3_000, 2_000]) keepModule(draft, specWith({ compute: named, module: CODE }), until);
  const kept = draft.state;
  keepModule(draft, specWith({ compute: named, module: CODE }), 3_000);
  keepModule(draft, specWith({ compute: named }), 4_000);
  keepModule(draft, specWith({ module: CODE }), 4_000);
  moduleDue(draft, 'unknown', 4_000);
  moduleDue(draft, DIGEST, 2_999);
  expect(draft.state).toBe(kept);
  expect(draft.get('module', DIGEST)).toEqual({ code: CODE, until: 3_000 });
  moduleDue(draft, DIGEST, 3_000);
  expect(draft.get('module', DIGEST)).toBeUndefined();
});
