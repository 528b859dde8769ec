/** The pilot's hospital alder reads its patients and their consents from a volume, as examples/hospitals/vault.yaml says. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Vault, VaultStatus } from '@scs/protocol/resources';
import { defaultName, stateFolder } from '../../../tools/scripts/testing/cluster-folders.ts';
import { kubeconfigPath } from '../../../tools/cluster/cluster.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { volumeObject } from '../../../tools/cluster/volumes.ts';
import { withDuckDb } from '../../../tools/demo/data.ts';
import { HOSPITALS, PATIENTS } from '../../group/pilot-members.ts';
import { as, eventually, inGroup } from './operator.ts';

const VOLUME = 'exports-of-alder';
const inVolume = (file = ''): string => join(stateFolder(defaultName), 'volumes', VOLUME, file);

export const patientsOf = (hospital: string): string => inGroup(`records/${hospital}/study.patient.csv`);

/** Evaluates the expression over both hospitals' patients who have not withdrawn. */
export const truthOf = (expression: string): Promise<number> =>
  withDuckDb(async (db) => {
    const files = HOSPITALS.map((name) => `'${patientsOf(name)}'`);
    const reader = await db.runAndReadAll(`SELECT ${expression} FROM read_csv([${files.join()}])
      WHERE id NOT IN (SELECT id FROM '${inVolume('consents.csv')}' WHERE consent = 'withdrawn')`);
    return Number(reader.getRows()[0]![0]);
  });

const exportConsents = (withdrawn: number): void => {
  const rows = Array.from({ length: PATIENTS }, (_, index) => {
    const decision = index < withdrawn ? 'withdrawn,2022' : 'given,2021';
    return `alder-${index + 1},${decision}-01-01T00:00:00Z`;
  });
  writeFileSync(inVolume('consents.csv'), ['id,consent,decided', ...rows].join('\n'));
};

export const exportRecords = async (): Promise<void> => {
  mkdirSync(inVolume());
  const kubectl = await kubectlOf(kubeconfigPath());
  await kubectl.apply(volumeObject(VOLUME, inVolume()), {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'exports', namespace: 'alder' },
    spec: { volumeName: VOLUME, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  const patients = readFileSync(patientsOf('alder'), 'utf8').split('\n', PATIENTS + 1);
  for (const file of [patientsOf('alder'), inVolume('study.patient.csv')]) writeFileSync(file, patients.join('\n'));
  exportConsents(1500);
};

/** Waits until alder's Vault is Ready with its present manifest, has read its sources, and `holds` is true. */
export const untilAlder = (what: string, holds: (status: VaultStatus) => boolean): Promise<true> =>
  eventually(what, async () => {
    const { metadata, status } = JSON.parse(await as('alder', 'kubectl get -n alder vault/hospital -o json')) as Vault;
    if (status?.state !== 'Ready' || status.observedGeneration !== metadata.generation) return false;
    return status.sources?.every(({ state }) => state === 'Current') === true && holds(status);
  });

/** More patients withdraw. */
export const deliverConsents = async (): Promise<void> => {
  exportConsents(3000);
  assert.match(await as('alder', 'kubectl symphony vault sources hospital -n alder'), /consents\.csv/);
};
