import { join } from 'node:path';
import { ensureHelm } from '../../../tools/cluster/cluster.ts';
import { run } from '../../../tools/scripts/host/run.ts';

/** Returns the parts of the masters' chart that an invitation needs: roles, genesis and policies. */
export const chartObjects = async (genesisFile: string, namespaces = 'roastery'): Promise<string> =>
  run(await ensureHelm(), [
    'template',
    join(import.meta.dirname, '../../../charts/scs'),
    '--namespace=scs-system',
    '--kube-version=1.34.0',
    `--set-file=genesis=${genesisFile}`,
    `--set=simulation=true,devnet.enabled=true,submitterNamespaces={${namespaces}}`,
    '--show-only=templates/rbac.yaml',
    '--show-only=templates/genesis.yaml',
    '--show-only=templates/admission.yaml',
  ]);
