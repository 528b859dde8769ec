/**
 * The groups that the scenarios run on. They are the demo's, but their Vaults also hold receipts,
 * serve their subjects, activate audiences and run submitters' own programs.
 */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { withTableFile } from '@scs/client/tables';
import { Issuer, ISSUER, AUDIENCE } from '@scs/vault/testing/a-rights.ts';
import { withClub } from '../../../tools/demo/campaign-lift.ts';
import { prepareData, type DemoData, type Enterprise } from '../../../tools/demo/data.ts';
import { dataFolder, repository } from '../../../tools/demo/folders.ts';
import { demoFiles, withEnterprises, type DemoGroup } from '../../../tools/demo/group.ts';
import { demoScript, type ScenarioScript } from '../../../tools/demo/scenario.ts';
import { importFile, loadRecords, vaultManifest } from '../../../tools/demo/system.ts';
import { CLUSTER } from '../names.ts';
import { COUPONS_URL, vaultSecrets } from './coupons.ts';
import { people, RECEIPTS, writePeople } from './people.ts';
import { sampleOf } from './sample.ts';

/** The recipes get so much budget that an error would stand out from their noise. */
export const MAX_EPSILON = 8;
/** At this epsilon, a Vault's noise on a count is other than zero once in 200 million times. */
export const EXACT_EPSILON = 20;
/** A cell is shown from three times as many on, and the sample's smallest has 20 people. */
export const FEWEST_PEOPLE = 3;
/** Each Vault's budget for training covers so many tasks of epsilon 1. */
export const TRAINING_TASKS = 3;
/** The key that the Vaults share to detect duplicate receipts. */
const MARKS_KEY = 'known-to-the-tests-alone';

interface Limits {
  readonly maxEpsilonPerTask: number;
  readonly minimumResultCardinality: number;
  /** A person's limit for each usage but training. */
  readonly microRho: number;
  readonly trainingMicroRho: number;
}

/** No budget comes back by itself. */
const groupFile = ({ microRho, trainingMicroRho, ...perTask }: Limits): string => {
  const demo = parse(demoFiles.group) as { policy: Record<string, object> };
  const { privacy, windows, settlement } = demo.policy;
  Object.assign(demo.policy, {
    privacy: {
      ...privacy,
      ...perTask,
      subjectLimitMicroRho: {
        personal: microRho,
        marketing: microRho,
        analytics: microRho,
        training: trainingMicroRho,
      },
      actorShareBasisPoints: 10_000,
      replenishEpochs: 10_000,
    },
    // No scenario waits for one of these windows to pass, but many tasks stand in line at once.
    windows: {
      ...windows,
      answer: '300s',
      execution: '300s',
      verification: '300s',
      aggregatorReplace: '280s',
    },
    settlement: { ...settlement, maxDelay: '2s' },
    // A scenario that needs the next epoch has the masters close this one.
    epoch: { length: '2h' },
    // An enterprise must still serve after the two penalties of the lying programs.
    economy: { stakes: { enterprise: 100, master: 50 } },
    parse: { digestKey: hash('sha256', MARKS_KEY) },
  });
  return stringify(demo);
};

type Catalogue = Record<'domains' | 'canonicalAttributes' | 'queryAttributes', { name: string; domain?: string }[]>;
/** Writes the demo's catalogue with the receipts of the starter catalogue, and returns its path. */
const catalogue = (): string => {
  const demo: Catalogue = withTableFile(readFileSync(demoFiles.catalogue, 'utf8'), 'demo', 'CatalogueInvalid');
  const starter = parse(readFileSync(join(repository, 'examples/retail/catalogue.yaml'), 'utf8')) as Catalogue;
  // Purchases and receipts share the age, as they do in the starter catalogue.
  for (const attribute of [...demo.canonicalAttributes, ...demo.queryAttributes])
    if (['household.age', 'age_group'].includes(attribute.name)) attribute.domain = 'retail';
  for (const list of ['domains', 'canonicalAttributes', 'queryAttributes'] as const)
    demo[list].push(...starter[list].filter(({ name, domain }) => (domain ?? name) === RECEIPTS));
  const file = join(dataFolder(), 'catalogue-with-receipts.yaml');
  writeFileSync(file, stringify(demo, { aliasDuplicateObjects: false }));
  return file;
};

export const issuer = await Issuer.make();
/** These enterprises read the receipts that people upload. */
export const READERS = ['alder', 'birch'] as const;

const ownSettings: Readonly<Record<Enterprise, object>> = {
  // Its snapshots of purchases have several ranges, which the pods of a slice can share.
  alder: { resources: { rangeRecords: 200_000 }, backup: undefined },
  birch: {},
  // The masters don't know that it accepts no tasks for usage personal, although it offers them.
  cedar: { quotas: [{ usage: 'personal', openTasks: 0 }] },
};

const manifest = (group: DemoGroup, enterprise: Enterprise, readers: readonly Enterprise[]): string => {
  const demo = parse(vaultManifest(group, enterprise)) as { spec: { domains: object[] } };
  const reads = readers.includes(enterprise);
  const receipts = {
    name: RECEIPTS,
    usages: ['personal', 'marketing', 'analytics', 'training'],
    classes: reads ? ['query', 'compute', 'parse'] : ['query', 'compute'],
  };
  const spec = {
    ...demo.spec,
    domains: [...demo.spec.domains, receipts],
    activation: { url: COUPONS_URL, keySecret: 'coupons' },
    programs: { allow: 'all' },
    rights: {
      tlsSecret: 'rights-tls',
      subjectKeys: true,
      oidc: { issuer: ISSUER, audience: AUDIENCE, jwks: issuer.jwks },
    },
    ...(reads && { receipts: { digestSecret: 'receipt-marks' } }),
    ...ownSettings[enterprise],
  };
  const objects = [...vaultSecrets(enterprise, MARKS_KEY), { ...demo, spec }];
  return objects.map((object) => JSON.stringify(object)).join('\n---\n');
};

/**
 * Only the budget for training can run out. Epsilon 1 costs 500,000 micro-rho, and each Vault has a
 * third of the limit.
 */
const FULL_LIMITS: Limits = {
  maxEpsilonPerTask: MAX_EPSILON,
  minimumResultCardinality: 10,
  microRho: 300_000_000,
  trainingMicroRho: TRAINING_TASKS * 500_000 * 3,
};
/** These pay for sixteen exact answers of each usage. */
const EXACT_LIMITS: Limits = {
  maxEpsilonPerTask: EXACT_EPSILON,
  minimumResultCardinality: FEWEST_PEOPLE,
  microRho: 10e9,
  trainingMicroRho: 10e9,
};

/** All of the demo's records, the receipts of 9,000 people, and the club. */
export const fullScript: ScenarioScript<DemoData> = {
  clusterName: CLUSTER,
  records: 'records: The Complete Journey, and made-up receipts of 9,000 people',
  prepare: () => writePeople().then(prepareData),
  files: withClub({ group: groupFile(FULL_LIMITS), catalogue: catalogue() }),
  enterpriseValues: ['--set', 'subjectRights.enabled=true,slices.warm.most=1'],
  manifest: (group, enterprise) => manifest(group, enterprise, READERS),
  load: async (kubectl, enterprise, data) => {
    await loadRecords(kubectl, enterprise, data);
    await importFile(kubectl, enterprise, people.records[enterprise], ['--table', RECEIPTS]);
    await importFile(kubectl, enterprise, people.consents[enterprise], ['--consents']);
  },
};

/** The demo's records and its signer, without receipts. */
export const signerScript: ScenarioScript<DemoData> = {
  ...fullScript,
  records: demoScript.records,
  prepare: prepareData,
  manifest: (group, enterprise) => manifest(group, enterprise, []),
  load: loadRecords,
  unusedImages: ['scs-reader'],
  withSigner: true,
};

/** Few records and few pods: alder alone reads receipts and hosts aggregators. */
export const smallScript: ScenarioScript<DemoData> = {
  ...fullScript,
  records: 'records: a fifth of the households of The Complete Journey',
  prepare: () => prepareData().then(sampleOf),
  files: {
    group: withEnterprises(groupFile(EXACT_LIMITS), (all) =>
      all.map((one) => ({ ...one, contributesCompute: one.name === 'alder' })),
    ),
    catalogue: fullScript.files.catalogue,
  },
  manifest: (group, enterprise) => manifest(group, enterprise, ['alder']),
  load: loadRecords,
};

/** The small installation without receipts. */
export const bareScript: ScenarioScript<DemoData> = {
  ...smallScript,
  manifest: signerScript.manifest,
  unusedImages: ['scs-reader'],
};
