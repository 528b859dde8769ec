/**
 * Completion as a shell gets it: by asking the real kubectl, after the lines that `completion`
 * prints.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { symphony } from '../../../cli/src/testing/cli.ts';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';

const folder = mkdtempSync(join(tmpdir(), "scs completion's-"));
let lines: string;
let kubectl: string;
beforeAll(async () => {
  kubectl = await ensureKubectl();
  lines = (await symphony(['completion', 'bash'], { environment: { XDG_DATA_HOME: folder } })).out;
  writeFileSync(join(folder, 'kubectl-symphony'), '#!/bin/sh\n', { mode: 0o755 });
  writeFileSync(join(folder, 'kubectl'), '#!/bin/sh\ncase "$*" in get*=alder*) echo "$2/one-of-${2%%.*}" ;; esac\n', {
    mode: 0o755,
  });
});
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
  ['stat', ['status', ':4']],
  ['vault back', ['backup', 'backups', ':4']],
  ['masters recover ca', ['cancel', ':4']],
  ['account dep', ['deposit', ':4']],
  ['account withdraw --can', ['--cancel', ':4']],
  ['new m', ['mean', ':4']],
  ['status --w', ['--watch', ':4']],
  ['submit -f ', [':0']],
  ['result -n alder ', ['task/one-of-tasks', ':4']],
  ['vault backup --namespace=alder ', ['one-of-vaults', ':4']],
  ['fly ', [':4']],
])('"%s" goes on with %j', (typed, offered) => {
  const args = ['-c', `${lines}\n"$0" __completeNoDesc symphony "$@"`, kubectl, ...typed.split(' ')];
  const out = execFileSync('bash', args, {
    env: { PATH: `${folder}:/usr/bin:/bin`, HOME: folder },
    encoding: 'utf8',
    stdio: 'pipe',
  });
  expect(out.trim().split('\n')).toEqual(offered);
});
