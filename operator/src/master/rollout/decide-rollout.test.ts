import { expect, test } from 'vitest';
import type { MasterLink } from '@scs/runtime';
import { decideRollout, SETTLE_MS, type MasterPod } from './decide-rollout.ts';

const pod = (isOutdated: boolean, readyForMs?: number, isLeaving = false): MasterPod => ({
  isOutdated,
  readyForMs,
  isLeaving,
});
const PODS = {
  old: pod(true, SETTLE_MS),
  new: pod(false, SETTLE_MS),
  fresh: pod(false, SETTLE_MS - 1),
  oldDown: pod(true),
  newDown: pod(false),
  leaving: pod(true, undefined, true),
  none: undefined,
};
const decide = (names: string, hasRestarted = true, hadMajority = true, links: readonly MasterLink[] = []) =>
  decideRollout(
    names.split(' ').map((name) => PODS[name as keyof typeof PODS]),
    { hasRestarted, hadMajority },
    links,
  );

test.each([
  ['old old old', { kind: 'restart', master: 0 }],
  ['leaving old old', { kind: 'wait', masters: [0] }],
  ['none old old', { kind: 'wait', masters: [0] }],
  ['newDown old old', { kind: 'wait', masters: [0] }],
  ['fresh old old', { kind: 'wait', masters: [0] }],
  ['new old old', { kind: 'restart', master: 1 }],
  ['old old oldDown', { kind: 'restart', master: 2 }],
  ['old oldDown oldDown', { kind: 'wait', masters: [1, 2] }],
  ['newDown oldDown oldDown', { kind: 'wait', masters: [0, 1, 2] }],
  ['new oldDown oldDown', { kind: 'restart', master: 1 }],
  ['new new newDown', { kind: 'wait', masters: [2] }],
  ['new new new', { kind: 'done' }],
])('N1: %s', (names, step) => expect(decide(names)).toEqual(step));

test.each([
  ['none newDown fresh', { kind: 'wait', masters: [0, 1] }],
  ['fresh fresh fresh', { kind: 'done' }],
])('an installation waits until all are ready: %s', (names, step) => expect(decide(names, false, false)).toEqual(step));

test.each([
  ['oldDown oldDown oldDown', { kind: 'restart', master: 0 }],
  ['leaving oldDown oldDown', { kind: 'restart', master: 1 }],
  ['old newDown oldDown', { kind: 'restart', master: 2 }],
  ['old newDown newDown', { kind: 'wait', masters: [1, 2] }],
])('an upgrade repairs a group without a majority: %s', (names, step) =>
  expect(decide(names, true, false)).toEqual(step),
);

test.each([
  ['old old old', true, { kind: 'restart', master: 1 }],
  ['old new new', true, { kind: 'wait', masters: [] }],
  ['oldDown new new', true, { kind: 'restart', master: 0 }],
  ['oldDown oldDown oldDown', false, { kind: 'restart', master: 0 }],
])('N1: while master 1 does not hear master 2: %s', (names, hadMajority, step) =>
  expect(decide(names, true, hadMajority, [{ from: 1, to: 2, state: 'timeout' }])).toEqual(step),
);

test.each([true, false])('N1: a ready master is restarted only while the two others are ready', (hadMajority) => {
  const names = Object.keys(PODS);
  for (const state of names.flatMap((a) => names.flatMap((b) => names.map((c) => [a, b, c])))) {
    const step = decide(state.join(' '), true, hadMajority);
    const others = step.kind === 'restart' && state[step.master] !== 'oldDown' ? state.toSpliced(step.master, 1) : [];
    expect(others.filter((name) => name !== 'old' && name !== 'new')).toEqual([]);
  }
});
