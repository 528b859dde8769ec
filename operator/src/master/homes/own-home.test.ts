/** N11: the Tasks that a master serves, names and vouches for. */
import { describe, expect, test } from 'vitest';
import type { Homes } from '@scs/protocol/governance';
import { State, type Command } from '@scs/protocol/log';
import { withVoucher } from '@scs/protocol/rules';
import { taggedTaskId } from '@scs/protocol/task';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { OwnHome } from './own-home.ts';
import { vouchedCandidates } from './vouched-candidates.ts';

const HOMES: Homes = [
  { masters: [0, 1], namespaces: ['north'] },
  { masters: [2], namespaces: ['west'] },
];
const ONE_CLUSTER = new State();
const WITH_HOMES = ONE_CLUSTER.put('homes', '', HOMES);
const TICK: Command = { type: 'tick' };
const cancel = (uid: string) => ({ type: 'task.cancel', uid }) as const;
const signer = (index: number) => ({ index, seed: masterKey(index).seed, genesisDigest: '00'.repeat(32) });

interface Situation {
  readonly index?: number;
  readonly state?: State;
  readonly primary?: number;
  readonly condition?: string;
  readonly warning?: string;
  readonly archived?: string;
}
const aHome = ({ index = 0, state = WITH_HOMES, primary = 0, condition, warning, archived }: Situation = {}) => {
  const clock = fakeClock(0);
  const log = {
    state: () => state,
    primary: () => primary,
    isPrimary: () => primary === index,
    condition: () => (condition ? { code: condition, message: '' } : undefined),
    warning: () => (warning ? { code: warning, message: '' } : undefined),
  };
  const archiveBatches = { holds: (uid: string) => uid === archived };
  return { clock, home: new OwnHome({ ...signer(index), clock, log: () => log, archiveBatches }) };
};

test.each<[Situation, string, boolean]>([
  [{ index: 1 }, 'north', true],
  [{ index: 1 }, 'west', false],
  [{ index: 2 }, 'west', true],
  [{ index: 2 }, 'unlisted', false],
  [{ state: ONE_CLUSTER }, 'unlisted', true],
])('a master serves the namespaces of its home (%#)', (situation, namespace, isServed) => {
  const { home } = aHome(situation);
  expect(home.serves(namespace)).toBe(isServed);
  expect(home.whyNotServed(namespace)?.reason).toBe(isServed ? undefined : 'NamespaceNotAtHome');
});

test.each<[Situation, number[]]>([
  [{ primary: 0 }, [0, 2]],
  [{ primary: 1 }, [1, 2]],
  [{ primary: 2 }, [0, 2]],
  [{ primary: 2, condition: 'OrderMissing' }, [2]],
  [{ primary: 1, warning: 'ClockWrong' }, [1]],
  [{ primary: 1, warning: 'GasLow' }, [1, 2]],
  [{ primary: 1, state: ONE_CLUSTER }, [1]],
])('one master of each cluster writes first, unless it is in doubt (%#)', (situation, writers) =>
  expect([0, 1, 2].filter((index) => aHome({ ...situation, index }).home.writesFirst())).toEqual(writers),
);

describe("a Task's ID", () => {
  const object = { uid: 'aa', namespace: 'north' };
  const tagged = taggedTaskId(object);
  const knowing = (id: string): State => WITH_HOMES.putRaw(`task/${id}`, Uint8Array.of(0));

  test.each<[string, Situation, string]>([
    ['in one cluster', { state: ONE_CLUSTER }, 'aa'],
    ['with homes', {}, tagged],
    ['from before the homes', { state: knowing('aa') }, 'aa'],
    ['archived from before the homes', { archived: 'aa' }, 'aa'],
    ['admitted with its tag, though the archive has its UID', { state: knowing(tagged), archived: 'aa' }, tagged],
  ])('%s', (_, situation, id) => expect(aHome(situation).home.idOf(object)).toBe(id));
});

test('a voucher lasts for 30 to 60 seconds, and a retry within its period is the same command', () => {
  const { home, clock } = aHome({ index: 2 });
  const command = cancel('aa');
  const first = home.vouch(command);
  expect(first).toEqual(withVoucher(command, signer(2), 60_000));
  clock.advance(29_999);
  expect(home.vouch(command)).toBe(first);
  clock.advance(1);
  expect(home.vouch(command)).toEqual(withVoucher(command, signer(2), 90_000));
  expect(home.vouch(TICK)).toBe(TICK);
  expect(aHome({ state: ONE_CLUSTER }).home.vouch(command)).toBe(command);
});

describe('candidates', () => {
  const vouched = (uid: string, expiry = 60_000): Command => withVoucher(cancel(uid), signer(0), expiry);
  const aCollector = (state: State, waiting = 0) => {
    const { home, clock } = aHome({ state });
    const due = [cancel('aa'), TICK];
    const forwarded: Command[] = [];
    const refusals: unknown[][] = [];
    const collected = {
      take: () => due,
      refused: (...all: unknown[]) => void refusals.push(all),
      waiting: () => waiting,
    };
    const candidates = vouchedCandidates(collected, home, (command) => forwarded.push(command));
    return { clock, due, forwarded, refusals, candidates, take: () => candidates.take(state, 0) };
  };

  test.each<[State, number, Command[], Command[]]>([
    [ONE_CLUSTER, 1, [cancel('aa'), TICK], []],
    [WITH_HOMES, 0, [vouched('aa'), TICK], [vouched('aa')]],
    [WITH_HOMES, 1, [vouched('aa'), TICK], [vouched('aa'), TICK]],
  ])('are forwarded if they have a voucher, or an admission waits (%#)', (state, waiting, taken, sent) => {
    const { take, forwarded } = aCollector(state, waiting);
    expect([take(), forwarded]).toEqual([taken, sent]);
  });

  test('are forwarded once for each voucher', () => {
    const { take, due, clock, forwarded } = aCollector(WITH_HOMES);
    take();
    due.push(cancel('bb'));
    take();
    clock.advance(30_000);
    take();
    expect(forwarded).toEqual([vouched('aa'), vouched('bb'), vouched('aa', 90_000), vouched('bb', 90_000)]);
  });

  const forged = withVoucher(cancel('aa'), signer(2), 60_000);
  test.each<[State, Command, boolean]>([
    [WITH_HOMES, vouched('aa'), true],
    [WITH_HOMES, TICK, true],
    [WITH_HOMES, forged, false],
    [ONE_CLUSTER, cancel('aa'), true],
  ])("back off after a refusal, unless it was another home's command (%#)", (state, command, backsOff) => {
    const { take, candidates, refusals } = aCollector(state);
    take();
    candidates.refused(command, 'Code', 'Text');
    expect(refusals).toEqual(backsOff ? [[command, 'Code', 'Text']] : []);
  });
});
