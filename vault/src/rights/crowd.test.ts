import { expect, onTestFinished, test } from 'vitest';
import { Issuer, openRights, rightsManifest, send, type Answered } from '../testing/a-rights.ts';
import { aFolder, openStore } from '../testing/a-store.ts';

test('C4: 32 visitors from one address can wait with seven requests each, and all are served', async () => {
  const { folder, remove } = await aFolder();
  const store = await openStore(folder);
  const issuer = await Issuer.make();
  const server = await openRights(folder, store, rightsManifest(issuer.jwks));
  onTestFinished(async () => {
    await server.close();
    await store.close();
    await remove();
  });
  const allHaveCome = Promise.withResolvers<void>();
  store.database.holdReads(allHaveCome.promise);
  let arrival = Promise.withResolvers<void>();
  // The server calls this just before a request queues.
  store.recall = async () => arrival.resolve();

  const answers: Promise<Answered>[] = [];
  for (let visitor = 0; visitor < 32; visitor++) {
    const headers = { authorization: `Bearer ${await issuer.token({ sub: `visitor-${visitor}` })}` };
    for (let request = 0; request < 7; request++) {
      arrival = Promise.withResolvers();
      const answer = send(server.port, { path: '/v1/offers', headers });
      answers.push(answer);
      await Promise.race([arrival.promise, answer]);
    }
  }
  allHaveCome.resolve();
  expect((await Promise.all(answers)).map(({ status }) => status)).toEqual(Array<number>(224).fill(200));
});
