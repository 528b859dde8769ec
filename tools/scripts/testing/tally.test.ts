import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { checkTally, LIMITS, tally, TALLY_VARIABLE } from './tally.ts';

test('a run may reach a limit, and fails with one more', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-tally-'));
  const file = join(folder.path, 'tally');
  vi.stubEnv(TALLY_VARIABLE, file);

  tally('Tasks on pods', LIMITS['Tasks on pods']);
  expect(checkTally(file).outcome).toMatchObject({ passed: 1, failed: 0 });
  tally('Tasks on pods');
  expect(checkTally(file).outcome).toMatchObject({ failed: 1, failures: [expect.stringContaining('Tasks on pods')] });
});
