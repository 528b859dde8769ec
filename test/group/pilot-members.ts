/** The members of a pilot on the embedded cluster, who type the commands of the manual. */
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { run } from '../../tools/scripts/host/run.ts';
import { ensureHelm, ensureKubectl } from '../../tools/cluster/cluster.ts';
import { IMAGES } from '../../tools/demo/cluster-under-test.ts';
import { digestIn, enterpriseAddress } from './told.ts';

export const HOSPITALS = ['alder', 'birch'];
export const PATIENTS = 8000;
const TIMEOUT_MS = 15 * 60_000;

export type RunAs = (party: string, script: string) => Promise<string>;

/**
 * Each party has a home of its own in the group's folder, which also has the plugin. The analyst
 * has only a member's rights in the cluster.
 */
export const shellsIn =
  (folder: string, kubeconfig: string): RunAs =>
  async (party, script) => {
    const programs = [await ensureKubectl(), await ensureHelm(), process.execPath].map((program) => dirname(program));
    const env = {
      HOME: join(folder, 'homes', party),
      PATH: [join(folder, 'bin'), ...programs, '/usr/bin', '/bin'].join(':'),
      ...(party !== 'institute' && { KUBECONFIG: kubeconfig }),
    };
    return run('bash', ['-e', '-o', 'pipefail', '-c', script], { cwd: folder, env, timeoutMs: TIMEOUT_MS });
  };

/** Gives the flags of `join` for what `group invite` has printed. */
export type JoinFlags = (invited: string) => string;
const withDigest: JoinFlags = (invited) => `--digest ${digestIn(invited)}`;

/** The hospitals install the chart of `checkout`. */
export const admitMembers = async (as: RunAs, checkout: string, joinFlags = withDigest): Promise<void> => {
  const flags = joinFlags(await as('operator', 'kubectl symphony group invite institute --submitter'));
  await as('institute', `kubectl symphony join --invitation institute.invitation ${flags}`);
  const images = (['agent', 'vault', 'sidecar', 'executor'] as const).map((name) => `image.${name}=${IMAGES[name]}`);
  for (const name of HOSPITALS) {
    await as('operator', `kubectl symphony group invite ${name}`);
    await as(
      name,
      `kubectl symphony join --invitation ${name}.invitation ${flags} ${name === 'alder' ? '--compute' : ''}
      kubectl apply --server-side -f ${name}/secrets.yaml
      helm install scs-enterprise ${checkout}/charts/scs-enterprise -n ${name} -f ${name}/values.yaml \\
        --set vaults.memoryRequestPercent=10,${images.join()}`,
    );
  }
  const folder = (await as('operator', 'pwd')).trim();
  const applicants = HOSPITALS.map((name) => `${name}=${enterpriseAddress(folder, name)}`);
  await as('operator', `kubectl symphony group admit ${applicants.join(' ')}`);
};

/** Cuts a generated file down to its first patients, and imports it. */
export const importPatients = async (as: RunAs, hospital: string, file: string): Promise<void> => {
  const [heading, ...lines] = (await readFile(file, 'utf8')).split('\n');
  await writeFile(file, [heading, ...lines.filter((line) => Number(/\d+/.exec(line)?.[0]) <= PATIENTS)].join('\n'));
  await as(
    hospital,
    `kubectl symphony vault import hospital -n ${hospital} -f ${file} --subject id --grant analytics --basis "Ethics vote 12"
    kubectl wait -n ${hospital} vault/hospital --for=condition=Ready --timeout=300s`,
  );
};
