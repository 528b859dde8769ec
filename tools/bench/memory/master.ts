/**
 * Runs the parts of a master that keep state per task, in a separate process. It takes a folder and
 * task counts, and prints a measurement at the start and at each count.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { realClock, sleep } from '@scs/runtime';
import { diskCluster } from './disk-cluster.ts';
import { projectingMaster } from './projecting-master.ts';

/** All fields except the first two are in bytes. */
export interface MemorySample {
  readonly tasks: number;
  readonly processorMs: number;
  readonly used: number;
  readonly resident: number;
  readonly disk: number;
}

const [folder = '', ...counts] = process.argv.slice(2);
const began = process.cpuUsage();
const master = await projectingMaster(folder, diskCluster(join(folder, 'cluster.db')), realClock);

const report = async (): Promise<void> => {
  const { user, system } = process.cpuUsage(began);
  master.collectBlobs();
  globalThis.gc?.();
  await sleep(500); // buffers are freed after the collection
  globalThis.gc?.();
  const { heapUsed, external, rss } = process.memoryUsage();
  const reading: MemorySample = {
    tasks: master.finished(),
    processorMs: (user + system) / 1000,
    used: heapUsed + external,
    resident: rss,
    disk: statSync(join(folder, 'log.db')).size,
  };
  console.log(JSON.stringify(reading));
};

await report();
for (const count of counts) {
  await master.finishUpTo(Number(count));
  await report();
}
process.exit();
