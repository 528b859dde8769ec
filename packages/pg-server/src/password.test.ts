import { chmodSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { accessProblem, passwordIn } from './password.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-password-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('a new file is private and keeps its password, until others may use it', async () => {
  const file = join(folder, 'password');
  const password = await passwordIn(file);
  expect([statSync(file).mode & 0o777, await passwordIn(file)]).toEqual([0o600, password]);
  chmodSync(file, 0o666);
  await expect(passwordIn(file)).rejects.toMatchObject({
    code: 'PasswordFileInvalid',
    message: expect.stringMatching(/has the mode 666.*chmod 600/),
  });
});

const ME = 1000;
const OTHER = 1001;
const ROOT = 0;
test.each([
  [ME, '600', undefined],
  [ME, '400', undefined],
  [ME, '640', 'has the mode 640'],
  [ME, '602', 'has the mode 602'],
  [OTHER, '600', 'belongs to another user'],
  [ROOT, '640', undefined],
  [ROOT, '660', 'has the mode 660'],
  [ROOT, '644', 'has the mode 644'],
])('a file of user %i with the mode %s has the problem: %s', (uid, mode, problem) =>
  expect(accessProblem({ uid, mode: Number.parseInt(`100${mode}`, 8) }, ME)?.split(',')[0]).toBe(problem),
);
