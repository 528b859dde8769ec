import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from './repository.ts';

const PASSES = 'echo 5 passed, 0 failed, 1 skipped';
const FAILS = 'echo 3 passed, 2 failed, 0 skipped; exit 2';

test.each([
  [PASSES, PASSES, PASSES, '15 passed, 0 failed, 3 skipped', 0],
  [PASSES, PASSES, 'echo 0 passed, 0 failed, 0 skipped', '10 passed, 0 failed, 2 skipped', 0],
  [`printf '\\0\\n'; ${PASSES}`, PASSES, PASSES, '15 passed, 0 failed, 3 skipped', 0],
  [FAILS, PASSES, PASSES, '13 passed, 2 failed, 2 skipped', 1],
  [PASSES, FAILS, PASSES, '13 passed, 2 failed, 2 skipped', 1],
  [PASSES, PASSES, `${PASSES}; exit 2`, '15 passed, 1 failed, 3 skipped', 1],
  [PASSES, PASSES, 'true', '10 passed, 1 failed, 2 skipped', 1],
])('after `%s`, `%s` and `%s`, .ci/run ends on "%s"', (fast, slow, long, lastLine, exitCode) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-ci-'));
  const make = `#!/bin/sh\necho "CI=$CI make $*"\ncase "$2" in '') ${fast};; TIER=slow) ${slow};; *) ${long};; esac\n`;
  writeFileSync(join(folder.path, 'make'), make, { mode: 0o755 });
  const env = { PATH: [folder.path, process.env['PATH']].join(delimiter) };
  const { status, stdout } = spawnSync('bash', [join(root, '.ci/run')], { env, encoding: 'utf8', stdio: ['ignore'] });

  expect(stdout.match(/^CI=true make .*/gm)).toEqual([
    'CI=true make test',
    'CI=true make test-long TIER=slow MINUTES= SHARD=',
    expect.stringMatching(/^CI=true make test-long MINUTES=6\d SEED= SINCE= SHARD= TIER=$/),
  ]);
  expect([stdout.trimEnd().split('\n').at(-1), status]).toEqual([lastLine, exitCode]);
});
