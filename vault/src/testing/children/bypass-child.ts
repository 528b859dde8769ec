/**
 * For tests: revokes bob's consent while the writer pauses for an import, and kills itself with
 * SIGKILL as soon as that is acknowledged.
 */
import { bought, copiedIn, fill, granted, openStore } from '../a-store.ts';
import { duringNextCommit } from '../paused-writer.ts';

const [folder, when] = process.argv.slice(2);
const store = await openStore(folder!, copiedIn(folder!));
duringNextCommit(store, async (commit) => {
  if (when === 'after') await commit();
  await store.consent({ subject: 'bob', usage: 'marketing', state: 'revoked', time: 1 });
  process.kill(process.pid, 'SIGKILL');
});
await fill(store, [bought('cem')], [granted('cem')]);
