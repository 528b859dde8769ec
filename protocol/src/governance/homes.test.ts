/** N11: the list of homes, and the IDs of their tasks. */
import { expect, test } from 'vitest';
import { isTaskIdOf, objectUidOf, taggedTaskId, taskIdIn } from '../task/task-id.ts';
import { homeOfMaster, homeOfNamespace, Homes, MasterNumbers, mastersChosenBy } from './homes.ts';

const PAIR = { masters: [2, 0], namespaces: ['north', 'east'] };
const SINGLE = { masters: [1], namespaces: ['south'] };
const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`);

test.each<[string[], RegExp]>([
  [[], /^$/],
  [['a', 'a-1', '0'.repeat(63)], /^$/],
  [names(200), /^$/],
  [names(201), /200/],
  [['0'.repeat(64)], /63/],
  ...['', '-a', 'a-', 'aBc', 'a.b'].map((name): [string[], RegExp] => [[name], /lowercase/]),
  [['north'], /north is listed twice/],
  [['a', 'a'], /a is listed twice/],
  // The digests of these two begin with the same eight digits.
  [['n8728', 'n34085'], /n8728 and n34085 could get the same IDs/],
])('the namespaces of a home, case %#', (namespaces, problem) =>
  expect(Homes.safeParse([PAIR, { masters: [1], namespaces }]).error?.issues[0]?.message ?? '').toMatch(problem),
);

test.each([
  [[0], true],
  [[0, 1, 2], true],
  ...[[], [-1], [3], [0.5], [0, 1, 2, 0]].map((masters): [number[], boolean] => [masters, false]),
])('the masters %j are valid: %s', (masters, isValid) =>
  expect(MasterNumbers.safeParse(masters).success).toBe(isValid),
);

test('masters and namespaces have one home each', () => {
  expect([0, 1, 2].map((master) => homeOfMaster([PAIR, SINGLE], master))).toEqual([PAIR, SINGLE, PAIR]);
  expect(['east', 'south', 'west'].map((name) => homeOfNamespace([PAIR, SINGLE], name))).toEqual([
    PAIR,
    SINGLE,
    undefined,
  ]);
});

test.each([
  [{}, [2, 0]],
  [{ homes: [0] }, [2, 0]],
  [{ homes: [1] }, [1]],
  [{ homes: [1, 2] }, [2, 0, 1]],
])("the actor %j may use all of its homes' masters", (actor, masters) =>
  expect(mastersChosenBy([PAIR, SINGLE], actor)).toEqual(masters),
);

const uid = '01234567-89ab-cdef-0123-456789abcdef';
const object = { uid, namespace: 'north' };
/** Logs hold such IDs, so the tag may never change. */
const id = `${uid}-eca260b1`;

test("an ID is the object's UID, with or without its namespace's tag", () => {
  expect(taggedTaskId(object)).toBe(id);
  const others = [taggedTaskId({ uid, namespace: 'south' }), taggedTaskId({ ...object, uid: 'other' }), undefined];
  expect([id, uid, ...others].map((one) => isTaskIdOf(one, object))).toEqual([true, true, false, false, false]);
  expect(isTaskIdOf(undefined, {})).toBe(false);
  expect([`task/${id}`, `task/${uid}`, 'task/other', undefined].map((key) => taskIdIn(key, object))).toEqual([
    id,
    uid,
    uid,
    uid,
  ]);
  expect(taskIdIn(undefined, {})).toBe('');
});

test('only a well-formed ID loses its tag', () => {
  expect(objectUidOf(id)).toBe(uid);
  const others = [uid, `0${id}`, `${id}0`, id.slice(0, -1), id.replace('a', 'g'), 'name-eca260b1'];
  expect(others.map(objectUidOf)).toEqual(others);
});
