import { expect, test } from 'vitest';
import { API_VERSION, type TaskState } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { stepUp } from '@scs/protocol/testing/governance/version-change.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { compactIfFinished, parseTaskObject, whyUnjudged, type TaskObject } from './task-objects.ts';

const identity = {
  name: 'coffee',
  namespace: 'roastery',
  uid: 'ab',
  resourceVersion: '7',
  deletionTimestamp: '2026-01-01T00:00:00Z',
};
const anObject = (state: TaskState): TaskObject => ({
  metadata: { ...identity, annotations: { note: 'long' } },
  spec: aTask().spec(),
  status: { state, message: 'ε is “too high”' },
});

test('T7, N6: of an ended Task, a master keeps who it is and its whole status', () => {
  const { metadata, spec, status } = compactIfFinished(anObject('rejected'), true);
  expect({ metadata, spec, status }).toEqual({ metadata: identity, status: anObject('rejected').status });
});

test.each([
  ['runs', anObject('dispatched'), true],
  ['claims to have ended, and is not in the log', anObject('completed'), false],
])('N5: a Task that %s is kept whole', (_, object, isAdmitted) => {
  expect(compactIfFinished(object, isAdmitted)).toBe(object);
});

test('X4: below version 10, a Task waits for the vote that its message names, and is then judged', () => {
  const spec = aTask().spec();
  const metadata = { uid: 'ab', namespace: 'roastery', name: 'early' };
  const object = { apiVersion: API_VERSION, kind: 'Task', metadata, spec };
  const world = new World(aGenesis({ protocolVersion: 9 }));
  const problem = parseTaskObject(object, world.state);
  expect.assert(typeof problem === 'string');
  expect(whyUnjudged(object, world.state, problem)).toEqual({
    reason: 'WaitingForProtocol',
    message: expect.stringMatching(/version 9.*group propose step-up .*--protocol 11/),
  });
  expect(whyUnjudged({ ...object, spec: {} as typeof spec }, world.state, 'why').reason).toBe('SpecInvalid');

  stepUp(world);
  expect(parseTaskObject(object, world.state)).toMatchObject({ spec });
  expect(parseTaskObject(object, new World(aGenesis({ protocolVersion: 10 })).state)).toMatchObject({ spec });
});
