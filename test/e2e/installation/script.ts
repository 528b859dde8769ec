/**
 * The group that all scenes share. It is the demo's, with the club, and its Vaults also hold
 * receipts, serve their subjects, activate audiences and run submitters' own programs.
 */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { withTableFile } from '@scs/client/tables';
import { Issuer, ISSUER, AUDIENCE } from '@scs/vault/testing/a-rights.ts';
import { withClub } from '../../demo/campaign-lift.ts';
import { prepareData, type DemoData, type Enterprise } from '../../demo/data.ts';
import { dataFolder, repository } from '../../demo/folders.ts';
import { demoFiles, type DemoGroup } from '../../demo/group.ts';
import type { SceneScript } from '../../demo/scenario.ts';
import { importFile, loadRecords, vaultManifest } from '../../demo/system.ts';
import { COUPONS_URL, vaultSecrets } from './coupons.ts';
import { makePeople, RECEIPTS, type People } from './people.ts';

export interface Records extends DemoData {
  readonly people: People;
}

/** The recipes get so much budget that an error would stand out from their noise. */
export const MAX_EPSILON = 8;
/** Each Vault's budget for training covers so many tasks of epsilon 1. */
export const TRAINING_TASKS = 3;
/** The key that the Vaults share to detect duplicate receipts. */
const MARKS_KEY = 'known-to-the-tests-alone';
const AMPLE_MICRO_RHO = 300_000_000;

/** Only the budget for training can run out, and none comes back by itself. */
const genesis = (): string => {
  const demo = parse(demoFiles.genesis) as { policy: Record<string, object> };
  const { privacy, windows, settlement } = demo.policy;
  Object.assign(demo.policy, {
    privacy: {
      ...privacy,
      maxEpsilonPerTask: MAX_EPSILON,
      subjectLimitMicroRho: {
        personal: AMPLE_MICRO_RHO,
        marketing: AMPLE_MICRO_RHO,
        analytics: AMPLE_MICRO_RHO,
        // Epsilon 1 costs 500,000 micro-rho, and each Vault has a third of the limit.
        training: TRAINING_TASKS * 500_000 * 3,
      },
      actorShareBasisPoints: 10_000,
      replenishEpochs: 10_000,
    },
    // No scene waits for one of these windows to pass, but many tasks stand in line at once.
    windows: { ...windows, answer: '300s', execution: '300s', verification: '300s', aggregatorReplace: '280s' },
    settlement: { ...settlement, maxDelay: '2s' },
    // A scene that needs the next epoch has the masters close this one.
    epoch: { length: '2h' },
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

const manifest = (group: DemoGroup, enterprise: Enterprise): string => {
  const demo = parse(vaultManifest(group, enterprise)) as { spec: { domains: object[] } };
  const reads = READERS.some((name) => name === enterprise);
  const receipts = {
    name: RECEIPTS,
    usages: ['personal', 'marketing', 'analytics', 'training'],
    classes: reads ? ['query', 'parse'] : ['query'],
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

export const script: SceneScript<Records> = {
  records: 'records: The Complete Journey, and made-up receipts of 9,000 people',
  prepare: async () => ({ ...(await prepareData()), people: await makePeople() }),
  files: withClub({ genesis: genesis(), catalogue: catalogue() }),
  enterpriseValues: ['--set', 'subjectRights.enabled=true,slices.warm.most=1'],
  manifest,
  load: async (kubectl, enterprise, data) => {
    await loadRecords(kubectl, enterprise, data);
    await importFile(kubectl, enterprise, data.people.records[enterprise], ['--domain', RECEIPTS]);
    await importFile(kubectl, enterprise, data.people.consents[enterprise], ['--consents']);
  },
};
