/** `make clean-demo CONTEXT=NAME` removes the demo from the user's own cluster. */
import { say } from '../scripts/host/progress.ts';
import { leaveDemoShell } from './folders.ts';
import { cleanUserCluster } from './user-cluster/user-cluster.ts';

leaveDemoShell();
await cleanUserCluster(process.argv[2] ?? '').catch((cause: unknown) => {
  say(cause instanceof Error ? cause.message : String(cause));
  process.exitCode = 1;
});
