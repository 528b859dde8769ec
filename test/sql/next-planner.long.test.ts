/** A better plan needs only its row: under a made-up planner, nobody pays or approves again what release 9 left. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PLANNER_VERSION } from '@scs/planner';
import { repository } from '../../tools/demo/folders.ts';

const NEXT_PLANNER = `--import=${new URL('next-planner.ts', import.meta.url).href}`;
const FIXTURE = 'cli/src/testing/format-9';

const node = (args: readonly string[], NODE_OPTIONS: string) =>
  spawnSync(process.execPath, args, {
    cwd: repository,
    encoding: 'utf8',
    env: { ...process.env, NODE_OPTIONS, NO_COLOR: '1', SCS_TEST_LONG: '1' },
  });

const KEYS_BY_PLANNER = `
import { readFileSync } from 'node:fs';
import { formsOf, planReport } from '@scs/planner';
import { loadPostgres } from '@scs/client/postgres';
import { decodeGenesis } from '@scs/protocol/governance';
const { catalogue } = decodeGenesis(readFileSync('${FIXTURE}/genesis.bin'));
for (const name of ['rate', 'sum', 'join']) {
  const text = readFileSync('${FIXTURE}/questions/' + name + '.sql', 'utf8');
  const [next, today] = formsOf(planReport({ text, name }, catalogue, await loadPostgres()));
  const keyOf = ({ statements }) => statements[0].aggregates[0].key;
  console.log(name, next.planner, keyOf(next) === keyOf(today) ? 'same' : 'changed');
}
process.exit();`;

test("the made-up planner gives each of release 9's reports another key", () => {
  const { stdout, stderr } = node(['--input-type=module', '-e', KEYS_BY_PLANNER], NEXT_PLANNER);
  const expected = ['rate', 'sum', 'join'].map((name) => `${name} ${PLANNER_VERSION + 1} changed\n`);
  expect(stdout, stderr).toBe(expected.join(''));
});

test("the tests of release 9's answers, approvals and signer pass under it", { timeout: 900_000 }, () => {
  const files = ['cli/src', 'operator/src/signer', 'test/sql/front-ends'].map((folder) => `${folder}/format-9.test.ts`);
  const vitest = [join(repository, 'node_modules/vitest/vitest.mjs'), 'run', '--project=unit', '--maxWorkers=1'];
  const { status, stdout, stderr } = node(
    [...vitest, '--reporter=verbose', '--testTimeout=120000', ...files],
    NEXT_PLANNER,
  );
  expect(status, stdout + stderr).toBe(0);
  expect(stdout).toContain(`under planner ${PLANNER_VERSION + 1}`);
  expect(stdout).toMatch(/Test Files +3 passed/);
});
