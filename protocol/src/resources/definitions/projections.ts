import type { z } from 'zod';
import type { Column, Definition } from '../definition.ts';
import {
  ActorSpec,
  ActorStatus,
  CanonicalAttributeSpec,
  CanonicalAttributeStatus,
  DomainSpec,
  DomainStatus,
  EpochSpec,
  EpochStatus,
  PolicyVersionSpec,
  PolicyVersionStatus,
  QueryAttributeSpec,
  QueryAttributeStatus,
  SettlementSpec,
  SettlementStatus,
} from '../projections.ts';
import { age, state } from './parts.ts';

const projection = (
  kind: string,
  plural: string,
  shortNames: readonly string[],
  description: string,
  schemas: { spec: z.ZodObject; status: z.ZodObject },
  columns: readonly Column[],
  selectable: readonly string[],
  validations: Definition['validations'] = {},
): Definition => ({
  kind,
  plural,
  shortNames,
  namespaced: false,
  description: `${description} Written by the masters from genesis and log; editing it changes nothing and is repaired (G7).`,
  ...schemas,
  columns: [...columns, age],
  selectable,
  validations,
});

export const PolicyVersion = projection(
  'PolicyVersion',
  'policyversions',
  ['pv-scp'],
  'Every number that governance sets: fees, privacy thresholds, windows, measurements. A task is judged under the version at its admission for good (G1).',
  { spec: PolicyVersionSpec, status: PolicyVersionStatus },
  [
    { name: 'Version', jsonPath: '.spec.version', type: 'integer', description: 'Number of the policy version.' },
    state,
    { name: 'Since', jsonPath: '.status.sinceEpoch', type: 'integer', description: 'First epoch of its force.' },
  ],
  ['.status.state'],
  {
    'spec.fees.shares': [
      {
        rule: 'self.operators + self.executors + self.verifiers + self.dividends + self.treasury == 10000',
        message: 'shares must sum to 10000 basis points',
      },
    ],
  },
);

export const Epoch = projection(
  'Epoch',
  'epochs',
  ['ep-scp'],
  'A window of settlement, reward and replay (G2).',
  { spec: EpochSpec, status: EpochStatus },
  [
    { name: 'Number', jsonPath: '.spec.number', type: 'integer', description: 'Number of the epoch.' },
    state,
    { name: 'Policy', jsonPath: '.spec.policyVersion', type: 'integer', description: 'Policy version in force.' },
    { name: 'Tasks', jsonPath: '.status.tasks', type: 'integer', description: 'Tasks verified in it.' },
    { name: 'Start', jsonPath: '.spec.start', description: 'First moment, in log time.' },
    { name: 'End', jsonPath: '.status.until', description: 'When it ended, or will.' },
  ],
  ['.status.state'],
);

export const Settlement = projection(
  'Settlement',
  'settlements',
  ['stl'],
  'A batch of tasks of one epoch and its transaction on chain, the only basis for rewards and payouts (P1, P2).',
  { spec: SettlementSpec, status: SettlementStatus },
  [
    { name: 'Epoch', jsonPath: '.spec.epoch', type: 'integer', description: 'Epoch of its tasks.' },
    { name: 'Tasks', jsonPath: '.spec.taskCount', type: 'integer', description: 'Number of tasks.' },
    state,
    { name: 'Taken', jsonPath: '.status.taken', description: 'SYM taken from escrows.' },
    { name: 'Transaction', jsonPath: '.status.transaction', priority: 1, description: 'Hash of the transaction.' },
  ],
  ['.status.state'],
);

export const Actor = projection(
  'Actor',
  'actors',
  ['act'],
  'A key with a role: an enterprise, a submitter or a producer (N3-N5).',
  { spec: ActorSpec, status: ActorStatus },
  [
    { name: 'Actor', jsonPath: '.spec.displayName', description: 'Name for people.' },
    { name: 'Role', jsonPath: '.spec.role', description: 'What the actor is.' },
    state,
    {
      name: 'Namespace',
      jsonPath: '.spec.enterprise.namespace',
      priority: 1,
      description: "Namespace of an enterprise's agent.",
    },
  ],
  ['.spec.role', '.status.state', '.spec.address'],
  {
    spec: [
      {
        rule: "has(self.enterprise) == (self.role == 'enterprise')",
        message: 'spec.enterprise is for enterprises, and needed there',
      },
    ],
  },
);

export const Domain = projection(
  'Domain',
  'domains',
  ['dom'],
  'A domain of the semantic catalogue: global, family, concrete or sub-domain (S4).',
  { spec: DomainSpec, status: DomainStatus },
  [
    { name: 'Domain', jsonPath: '.spec.name', description: 'Name in the catalogue.' },
    { name: 'Parent', jsonPath: '.spec.parent', description: 'Domain above.' },
    {
      name: 'Places',
      jsonPath: '.spec.overlapBound',
      type: 'integer',
      description: 'Vaults that may hold one subject.',
    },
    { name: 'Vaults', jsonPath: '.status.vaults', type: 'integer', description: 'Places that are held.' },
    { name: 'Away', jsonPath: '.status.away', type: 'integer', description: 'Vaults that do not answer.' },
    { name: 'Held by', jsonPath: '.status.heldBy', description: 'Who holds the places.' },
  ],
  ['.spec.parent'],
);

export const CanonicalAttribute = projection(
  'CanonicalAttribute',
  'canonicalattributes',
  ['ca'],
  'An attribute of the semantic catalogue, of exactly one domain (S1).',
  { spec: CanonicalAttributeSpec, status: CanonicalAttributeStatus },
  [
    { name: 'Attribute', jsonPath: '.spec.name', description: 'Name in the catalogue.' },
    { name: 'Domain', jsonPath: '.spec.domain', description: 'Domain that it belongs to.' },
    { name: 'Type', jsonPath: '.spec.type', description: 'Type of its values.' },
    state,
  ],
  ['.spec.domain', '.status.state'],
);

export const QueryAttribute = projection(
  'QueryAttribute',
  'queryattributes',
  ['qa'],
  'An attribute that tasks may name: derived from a canonical attribute, never finer than its granularity (S2).',
  { spec: QueryAttributeSpec, status: QueryAttributeStatus },
  [
    { name: 'Attribute', jsonPath: '.spec.name', description: 'Name in the catalogue.' },
    { name: 'Domain', jsonPath: '.spec.domain', description: 'Domain that it belongs to.' },
    { name: 'From', jsonPath: '.spec.derivation.from', description: 'Canonical attribute that it derives from.' },
    {
      name: 'Groupable',
      jsonPath: '.spec.groupable',
      type: 'boolean',
      description: 'Whether results may be grouped by it.',
    },
    { name: 'Vault', jsonPath: '.spec.vault', priority: 1, description: 'The Vault whose own it is.' },
    {
      name: 'Across',
      jsonPath: '.spec.crossDomain.approved',
      type: 'boolean',
      priority: 1,
      description: 'Whether governance lets it derive from another domain.',
    },
    state,
  ],
  ['.spec.domain', '.status.state'],
  {
    'spec.derivation': [
      {
        rule: "(self.kind in ['bucket', 'boolean', 'threshold']) == has(self.buckets)",
        message: 'buckets are for derivations of kind bucket, boolean and threshold, and needed there',
      },
      {
        rule: "(self.kind == 'aggregate') == has(self.unit)",
        message: 'a unit is for derivations of kind aggregate, and needed there',
      },
    ],
  },
);
