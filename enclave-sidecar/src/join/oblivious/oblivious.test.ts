/** The joiner's accesses, branches and messages follow from public sizes alone. */
import { expect, test } from 'vitest';
import { formatDay } from '@scs/protocol/sql';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import {
  attributionPlan,
  BRAND,
  CAMPAIGNS,
  membersOf,
  resolvedJoin,
  withLosses,
} from '@scs/protocol/testing/sql/sql-join.ts';
import { AccessTrace, disassembled } from '../../testing/access-trace.ts';
import { joinRows, rowsOf, type TestSubject } from '../../testing/join-rows.ts';
import { joinerModule } from './kernels.ts';

const plan = resolvedJoin(withLosses(attributionPlan(2), 1));
const members = membersOf(plan, 2);

interface People {
  readonly count: number;
  /** The identifier of a subject in one of the three Vaults. */
  readonly who: (subject: number, vault: number) => string | undefined;
  readonly spent: number;
}
const subjectsOf = ({ count, who, spent }: People, vault: number): TestSubject[] =>
  Array.from({ length: count }, (_, i) => ({
    identifier: who(i, vault),
    groups:
      members[vault]!.domain === BRAND
        ? [{ contact_day: formatDay(17_000), campaign: CAMPAIGNS[i % 3]! }]
        : Array.from({ length: 1 + (i % 3) }, (_, n) => ({ day: formatDay(17_005 - n), spent: String(spent) })),
  }));

const watched = async (people: People, trace = new AccessTrace()) => {
  const vaults = members.map((member, i) => ({
    ...member,
    rows: [rowsOf(plan, member.domain, subjectsOf(people, i))],
  }));
  const numbers = await joinRows(plan, vaults, {
    ranges: 2,
    instantiate: trace.instantiate,
    onRead: (vault, part, bytes) => trace.note(bytes, -2 - members.findIndex((one) => one.vault === vault) - 8 * part),
  });
  return { numbers: numbers.join(), trace: trace.digest(), events: trace.length };
};

const everybody: People = { count: 600, who: (i) => `person ${i}`, spent: 250 };
const nobody: People = { ...everybody, who: (i, vault) => `person ${i} of ${vault}` };

test('J3: the joiner touches the same addresses and takes the same branches on any data of one size class', async () => {
  const runs = [];
  for (const people of [
    everybody,
    nobody,
    { count: 1024, who: (i, vault) => `person ${i * (vault + 1)}`, spent: 10 ** 12 },
    { count: 300, who: (i) => (i % 2 ? 'none@example.org' : undefined), spent: -7 },
    { ...everybody, count: 0 },
  ] satisfies People[])
    runs.push(await watched(people));
  expect(new Set(runs.map(({ trace }) => trace)).size).toBe(1);
  expect(runs[0]!.events).toBeGreaterThan(1_000_000);
  expect(new Set(runs.map(({ numbers }) => numbers)).size).toBe(runs.length);
  expect((await watched({ ...everybody, count: 1025 })).trace).not.toBe(runs[0]!.trace);
});

if (LONG_RUN)
  test.each([
    ['branches on a comparison', 'i64.eqz', 'i64.eqz if (result i32) i32.const 1 else i32.const 0 end'],
    ['looks a result up', 'i64.eqz', 'i64.eqz i32.load8_u i32.const 1 i32.and'],
  ])('the trace finds out a joiner that %s', async (_, instruction, leaky) => {
    const altered = () =>
      new AccessTrace((text) => text.replace(instruction, leaky.replaceAll(/ (?=if|i32.load)/g, '\n')));
    expect((await watched(everybody, altered())).trace).not.toBe((await watched(nobody, altered())).trace);
  });

test('J3: the module has no instruction that the trace would miss', () => {
  const used = disassembled(joinerModule(48))
    .split('\n')
    .flatMap((line) => /^\s+([a-z][\w.]*)/.exec(line)?.[1] ?? []);
  const watchedOrPlain =
    /^(loop|end|br_if|call|call_indirect|local\.[gs]et|\w+\.(const|load|load8_u|store|store8|splat|bitselect|and|or|xor|shr_u|clz|add|sub|mul|eq|eqz|lt|lt_u|extend_i32_u)|f64x2\.(div|sqrt|trunc|pmin|pmax))$/;
  expect([...new Set(used)].filter((name) => !watchedOrPlain.test(name))).toEqual([]);
});
