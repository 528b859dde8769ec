/** N3 on the cluster: an enterprise that the genesis does not know joins, serves and leaves. */
import { beforeAll, expect, test } from 'vitest';
import { asNewcomer, joinByVote, leaveInOrder, releasedBy, type JoiningScenario } from '../../../tools/demo/joining.ts';
import { NEWCOMER } from '../../../tools/demo/system.ts';
import { people } from '../installation/people.ts';
import { scenario } from '../installation/scenario.ts';
import { configure, system } from '../installation/system.ts';
import { coffees } from '../installation/tasks.ts';

const expectJoiningAndLeaving = async (newcomer: JoiningScenario): Promise<void> => {
  const { group, chainUrl } = newcomer;
  let said = '';
  const say = (text: string): void => void (said += text);
  const { during, after } = await joinByVote(newcomer, coffees('marketing', '0.1'), say);
  expect(said).toContain('it has bonded 100 SYM');
  expect(during.status?.state).toBe('completed');
  expect(releasedBy(during)).not.toContain(`${NEWCOMER}/shoppers`);
  expect(releasedBy(after)).toContain(`${NEWCOMER}/shoppers`);

  expect((await leaveInOrder(newcomer, after, say)).status?.state).toBe('completed');
  const keys = ['--keys', group.keys('submitter-roastery'), '-n', 'roastery', '--chain-url', `${chainUrl}/v1`];
  expect(await group.symphonyAs(newcomer.as.roastery, 'verify', `task/${after.metadata.name}`, ...keys)).toMatchObject({
    code: 0,
  });
  const account = JSON.parse(await asNewcomer(newcomer, 'account', '-o', 'json')) as {
    claimable: string;
    stakes: object[];
  };
  expect(Number(account.claimable)).toBeGreaterThan(0);
  expect(account.stakes).toMatchObject([{ bonded: '0', unbonding: '100', offences: 0 }]);
};

export const joining = scenario('joining', () => {
  beforeAll(() => configure({}));

  test('N3: a fourth retailer is voted in while a task runs, serves, is paid, and leaves', () =>
    expectJoiningAndLeaving({ ...system, data: people }));
});
