/** The masters' consensus under a stream of tasks. runbooks.long.test.ts has the other faults. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { asRoastery } from '../../../tools/demo/report.ts';
import { liarImage } from '../agreement/images.ts';
import { indexes, MastersUnderTest } from '../agreement/masters.ts';
import { TaskStream } from '../agreement/task-stream.ts';
import { scenario } from '../installation/scenario.ts';
import { configure, system } from '../installation/system.ts';

const LIAR = 1;

export const agreement = scenario('one of three masters fails', () => {
  let masters: MastersUnderTest;
  let stream: TaskStream;
  let mayLie = false;

  const makeHonest = async (): Promise<void> => {
    await masters.setImage(LIAR, system.images.master);
    mayLie = false;
  };

  beforeAll(async () => {
    await configure({});
    masters = new MastersUnderTest(system);
    stream = await TaskStream.start(system, 1);
  });
  afterAll(async () => {
    await stream?.stop();
    for (const index of indexes) await masters.scale(index, 1);
    if (mayLie) await makeHonest();
  });

  test('N1: the primary is killed: the others go on, and it follows', async () => {
    const gone = await masters.primary();
    await masters.signal(gone, 'SIGKILL');
    await masters.scale(gone, 0);
    await stream.answered();
    await masters.scale(gone, 1);
    expect((await masters.untilHealthy()).rows).toHaveLength(3);
  });

  test('N1, G4: one lies, signs everything and votes twice; the others go on, hold the proof, and bring it to the chain', async () => {
    const image = await liarImage();
    await system.cluster.load([image]);
    mayLie = true;
    await masters.setImage(LIAR, image.ref);
    const told = await masters.untilShown('the proof', (table) =>
      table.text.includes('MasterVotedTwice') ? table : undefined,
    );
    expect(told.text).toMatch(/There is proof/);
    // After its restart it is passed over for a while.
    await masters.untilLogged([LIAR], 'proposing a lie');
    await stream.answered();
    await masters.untilLogged([0, 2], `"what":"equivocation/0/${LIAR}","msg":"landed on the chain"`);
  });

  test('it is honest again, and every task completes and verifies', async () => {
    await Promise.all([makeHonest(), stream.finish()]);
    expect((await masters.untilHealthy()).rows).toHaveLength(3);
    for (const task of stream.submitted) {
      const verified = await asRoastery(system, 'verify', `task/${task}`, '--chain-url', `${system.chainUrl}/v1`);
      expect(verified).toMatch(/^ok +chain /m);
      expect(verified).not.toMatch(/FAIL/);
    }
  });
});
