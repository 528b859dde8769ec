import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from './repository.ts';

const PASSES = 'echo 5 passed, 0 failed, 1 skipped';

test.each([
  [PASSES, PASSES, '10 passed, 0 failed, 2 skipped', 0],
  [PASSES, 'echo 0 passed, 0 failed, 0 skipped', '5 passed, 0 failed, 1 skipped', 0],
  [`printf '\\0\\n'; ${PASSES}`, PASSES, '10 passed, 0 failed, 2 skipped', 0],
  ['echo 3 passed, 2 failed, 0 skipped; exit 2', PASSES, '8 passed, 2 failed, 1 skipped', 1],
  [PASSES, `${PASSES}; exit 2`, '10 passed, 1 failed, 2 skipped', 1],
  [PASSES, 'true', '5 passed, 1 failed, 1 skipped', 1],
])('after `%s` and `%s`, .ci/run ends on "%s"', (short, long, lastLine, exitCode) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-ci-'));
  const make = `#!/bin/sh\necho "CI=$CI make $*"\nif [ "$1" = test ]; then ${short}; else ${long}; fi\n`;
  writeFileSync(join(folder.path, 'make'), make, { mode: 0o755 });
  const env = { PATH: [folder.path, process.env['PATH']].join(delimiter) };
  const { status, stdout } = spawnSync('bash', [join(root, '.ci/run')], { env, encoding: 'utf8', stdio: ['ignore'] });

  expect(stdout).toMatch(/^CI=true make test$.*^CI=true make test-long MINUTES=6\d SEED= SINCE= SHARD=$/ms);
  expect([stdout.trimEnd().split('\n').at(-1), status]).toEqual([lastLine, exitCode]);
});
