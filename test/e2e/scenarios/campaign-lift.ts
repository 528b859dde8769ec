/** examples/campaign-lift: the club opens its Vault, and the roastery asks four questions. */
import { beforeAll, expect, test } from 'vitest';
import { askJoined, JOINED_QUESTIONS, openClub, type JoinedQuestion } from '../../../tools/demo/campaign-lift.ts';
import { releasedBy } from '../../../tools/demo/joining.ts';
import { asRoastery, sqlAnswersOf } from '../../../tools/demo/report.ts';
import { followToEnd } from '../../../tools/demo/scenario.ts';
import { CLUB, until } from '../../../tools/demo/system.ts';
import { joinedTables } from '../../../tools/demo/truth.ts';
import { expectNearTruth } from '../examples/sql.ts';
import { scenario } from '../installation/scenario.ts';
import { shopperWho } from '../installation/subjects.ts';
import { asOperator, PATIENCE_MS, system } from '../installation/system.ts';

/** With so much budget, a wrong match would stand out from the noise. */
const EPSILON = '2';
const VAULTS = ['alder/shoppers', 'birch/shoppers', 'cedar/shoppers', `${CLUB}/members`];

let opening: Promise<void> | undefined;
export const clubIsOpen = (): Promise<void> => (opening ??= openClub(system));

/** Resolves once the club's votes have closed their epoch, while its Vault may still be opening. */
export const clubHasItsTable = async (): Promise<void> => {
  const hasTable = async () => (await system.kubectl.attempt('get', 'domain', 'brand.contact')).code === 0 || undefined;
  await Promise.race([clubIsOpen(), until("the club's table", PATIENCE_MS, hasTable)]);
};

/** This changes the catalogue, so it comes before the tasks of other scenarios are planned. */
export const club = scenario('the club', () => {
  test('G1: the masters add its domain and approve joins, and it opens a Vault', async () => {
    await clubIsOpen();
    expect(await system.kubectl('get', 'vault', 'members', '-n', CLUB)).toContain('Ready');
  });
});

const joinsSeenBy = async (matching: boolean): Promise<readonly object[]> => {
  const view = await asOperator('alder', 'subject', '--subject', await shopperWho({ matching }));
  return (JSON.parse(view) as { uses: { join?: object }[] }).uses.flatMap(({ join }) => join ?? []);
};

export const campaignLift = scenario('joins over four Vaults', () => {
  beforeAll(clubIsOpen);

  for (const name of Object.keys(JOINED_QUESTIONS) as JoinedQuestion[])
    test(`J1, J2: ${name} is near its truth, and settles`, { concurrent: true }, async () => {
      await askJoined(system, name, EPSILON);
      await expectNearTruth(system.data, await sqlAnswersOf(system, name), 0.15, joinedTables);
      const task = await followToEnd(system, name, PATIENCE_MS);
      expect([task.status?.state, releasedBy(task)]).toEqual(['completed', VAULTS]);
    });

  test('J5: a subject sees the joins that they were in, and a join verifies', async () => {
    expect(await joinsSeenBy(true)).toContainEqual({ identifier: 'person.email', partners: VAULTS.slice(1) });
    expect(await joinsSeenBy(false)).toEqual([]);
    expect(await asRoastery(system, 'verify', 'task/lift', '--chain-url', `${system.chainUrl}/v1`)).not.toMatch(/FAIL/);
  });
});
