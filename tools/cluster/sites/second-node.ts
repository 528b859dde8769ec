/** Starts a cluster's second node in the caller's network namespace. Its argument is the name. */
import { join } from 'node:path';
import { stateFolder } from '../../scripts/testing/cluster-folders.ts';
import { startDaemon } from '../daemon.ts';
import { secondNode } from '../node-config.ts';
import { nodePrograms, prepareNode, startContainerd, writeNodeFiles } from '../node.ts';
import { readAccess } from '../pki/kubeconfig.ts';
import { ensurePki } from '../pki/pki.ts';
import { components, ensureComponents, ensureCoredns } from '../tools/tools.ts';

const name = process.argv[2]!;
const cluster = stateFolder(name);
const folder = stateFolder(`${name}-2`);
const pki = ensurePki(cluster, []);
const paths = await prepareNode(secondNode, folder, pki.folder);
await startContainerd(paths, await ensureCoredns());
writeNodeFiles(paths, pki, readAccess(join(cluster, 'kubeconfig')).server);
for (const program of nodePrograms(folder, secondNode, await ensureComponents(components)))
  await startDaemon(folder, program, false);
