import { expect, test } from 'vitest';
import { enterprises } from '../../../tools/demo/data.ts';
import { SYSTEM } from '../../../tools/demo/system.ts';
import { scenario } from '../installation/scenario.ts';
import { system } from '../installation/system.ts';

const SUBJECT = /household-\d|"(ann|bea|cem|(alder|birch|cedar)-\d+)"/;

/** A pod's log goes with the pod, so a file may run this more than once. */
export const secrecy = scenario('secrecy', () => {
  test('no subject is in a log, a status, an event or what the submitter has', async () => {
    const { kubectl } = system;
    for (const namespace of [...enterprises, SYSTEM]) {
      const pods = await kubectl(
        'get',
        'pods',
        '-n',
        namespace,
        '-l',
        'app.kubernetes.io/part-of=symphony',
        '-o',
        'name',
      );
      // A slice's pod may go between the two calls.
      const read = (pod: string) => kubectl.attempt('logs', '-n', namespace, pod, '--all-containers');
      const logs = await Promise.all(pods.split('\n').filter(Boolean).map(read));
      const text = logs.map(({ stdout }) => stdout).join('\n');
      expect(text).toContain('"msg"');
      expect(SUBJECT.exec(text)?.[0], namespace).toBeUndefined();
    }
    const objects = await kubectl('get', 'tasks,vaults,slices,events,configmaps', '-A', '-o', 'json');
    expect(SUBJECT.exec(objects)?.[0]).toBeUndefined();
  });
});
