/** SQL on the small installation. */
import { expect, test } from 'vitest';
import { releasedBy } from '../../../tools/demo/joining.ts';
import { asRoastery, REPORT_FILE, sqlAnswersOf } from '../../../tools/demo/report.ts';
import { followToEnd } from '../../../tools/demo/scenario.ts';
import { joinedTables } from '../../../tools/demo/truth.ts';
import { expectNearTruth } from '../examples/sql.ts';
import { scenario } from '../installation/scenario.ts';
import { EXACT_EPSILON } from '../installation/script.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';

const askSql = (name: string, ...what: readonly string[]): Promise<string> =>
  asRoastery(system, 'sql', ...what, '--epsilon', `${EXACT_EPSILON}`, '--name', name);

const expectSettled = async (name: string): Promise<void> => {
  const task = await followToEnd(system, name, PATIENCE_MS);
  expect(task.status?.state).toBe('completed');
  expect(releasedBy(task)).toEqual(['alder/shoppers', 'birch/shoppers', 'cedar/shoppers']);
  const verified = await asRoastery(system, 'verify', `task/${name}`, '--chain-url', `${system.chainUrl}/v1`);
  expect(verified).toMatch(/^ok +chain /m);
  expect(verified).toMatch(/^ok +sql +recomputation/m);
};

export const report = scenario("the demo's report", () => {
  test('it is near its truth, settles and verifies', async () => {
    expect(await askSql('report', '-f', REPORT_FILE)).toMatch(/answered by 3 of 3 Vaults/i);
    const answers = await sqlAnswersOf(system, 'report');
    expect(answers.map(({ rows }) => rows.length)).toEqual([12, 6]);
    await expectNearTruth(system.data, answers, 0.15);
    await expectSettled('report');
  });
});

const inBoth = (left: string, right: string): string =>
  `SELECT count(DISTINCT email) AS in_both FROM ${left} a JOIN ${right} b USING (email)`;
const IN_BOTH = inBoth(
  "retail.purchase(vaults => 'alder/shoppers')",
  "retail.purchase(vaults => 'birch/shoppers, cedar/shoppers')",
);
/** DuckDB has the pooled rows, with the Vault as a column. */
const IN_BOTH_POOLED = inBoth(
  "(SELECT DISTINCT email FROM retail.purchase WHERE vault = 'alder/shoppers')",
  "(SELECT DISTINCT email FROM retail.purchase WHERE vault <> 'alder/shoppers')",
);

export const joinAcrossVaults = scenario('J1, J2: a join across three Vaults', () => {
  test("it finds alder's shoppers who also shop elsewhere, settles and verifies", async () => {
    await askSql('in-both', IN_BOTH);
    const [answer] = await sqlAnswersOf(system, 'in-both');
    expect(answer?.rows).toHaveLength(1);
    await expectNearTruth(system.data, [{ ...answer!, sql: IN_BOTH_POOLED }], 0, joinedTables);
    await expectSettled('in-both');
  });
});
