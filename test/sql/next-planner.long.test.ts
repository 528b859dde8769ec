/** A better plan needs only its row: under a made-up planner, nobody pays or approves again what release 10 left. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PLANNER_VERSION } from '@scs/planner';
import { repository } from '../../tools/demo/folders.ts';

const NEXT_PLANNER = `--import=${new URL('next-planner.ts', import.meta.url).href}`;
const FIXTURE = 'cli/src/testing/format-10';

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
const text = readFileSync('${FIXTURE}/questions/sum.sql', 'utf8');
const [next, today] = formsOf(planReport({ text, name: 'sum' }, catalogue, await loadPostgres()));
const keyOf = ({ statements }) => statements[0].aggregates[0].key;
console.log(next.planner, keyOf(next) === keyOf(today) ? 'same' : 'changed');
process.exit();`;

test("the made-up planner gives release 10's sum another key", () => {
  const { stdout, stderr } = node(['--input-type=module', '-e', KEYS_BY_PLANNER], NEXT_PLANNER);
  expect(stdout, stderr).toBe(`${PLANNER_VERSION + 1} changed\n`);
});

test("the tests of release 10's answers, approvals and signer pass under it", { timeout: 900_000 }, () => {
  const files = ['cli/src', 'operator/src/signer', 'test/sql/front-ends'].map(
    (folder) => `${folder}/format-10.test.ts`,
  );
  const vitest = [join(repository, 'node_modules/vitest/vitest.mjs'), 'run', '--project=unit', '--maxWorkers=1'];
  const { status, stdout, stderr } = node(
    [...vitest, '--reporter=verbose', '--testTimeout=120000', ...files, 'test/sql/front-ends/older-plans.test.ts'],
    NEXT_PLANNER,
  );
  expect(status, stdout + stderr).toBe(0);
  expect(stdout).toContain(`under planner ${PLANNER_VERSION + 1}`);
  expect(stdout).toMatch(/Test Files +4 passed/);
});
