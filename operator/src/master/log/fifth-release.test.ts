/** A master opens the volume that the fifth release left in `testing/fifth-release` (X1, T9). */
import { expect, test } from 'vitest';
import { signedAnswer } from '@scs/protocol/testing/statements.ts';
import { testReleasedVolume } from './testing/released-volume.ts';

const { world, log } = testReleasedVolume({
  name: 'fifth-release',
  height: 281n,
  root: '91ef954ffe21e27c0403b1120c9a108eba9e910b220feaed4efe1e5c4e54eeff',
  uids: {
    filed: '2b0208da837911c49151e97c3ffb3c15',
    unfiled: '1a72c87b6fcd242988eb37951a12c517',
    kept: 'dfb73396eb602f0355600e2e12b2e822',
    running: '013cae443851f938cd951c4f376324a8',
  },
});

test('C5: a task that waited for the owners is resolved once they are willing', () => {
  const task = () => log.state().must('task', 'f6ebc98d756546a9b7541e7942778cc4');
  const { uid, namespace, name, spec, parts } = task();
  expect(parts).toMatchObject([{ refusal: { code: 'ApprovalPending' } }]);
  log.decideNext(signedAnswer(world, { task: uid, vault: parts[0]!.vault, answer: { kind: 'willing' } }));
  log.decideNext({ type: 'task.admit', uid, namespace, name, spec, user: 'roastery' });
  log.decideNext({ type: 'task.resolve', uid });
  expect(task().state).toBe('resolving');
});
