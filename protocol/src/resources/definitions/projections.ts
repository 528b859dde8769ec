/** The custom resources in which the masters publish their state, for others to read (rule G7). */
import type { Definition } from '../definition.ts';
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

interface Projection extends Omit<Definition, 'namespaced' | 'validations' | 'initialStatus' | 'lists'> {
  readonly validations?: Definition['validations'];
}

const projection = ({
  kind,
  plural,
  shortNames,
  description,
  spec,
  status,
  columns,
  selectable,
  validations = {},
}: Projection): Definition => ({
  kind,
  plural,
  shortNames,
  namespaced: false,
  description: `${description} Written by the masters from genesis and log; editing it changes nothing and is repaired (G7).`,
  spec,
  status,
  columns: [...columns, age],
  selectable,
  validations,
});

export const PolicyVersion = projection({
  kind: 'PolicyVersion',
  plural: 'policyversions',
  shortNames: ['pv-scp'],
  description:
    'Every number that governance sets: fees, privacy thresholds, windows, measurements. A task is judged under the version at its admission for good (G1).',
  spec: PolicyVersionSpec,
  status: PolicyVersionStatus,
  columns: [
    { name: 'Version', jsonPath: '.spec.version', type: 'integer', description: 'Number of the policy version.' },
    state,
    { name: 'Since', jsonPath: '.status.sinceEpoch', type: 'integer', description: 'First epoch of its force.' },
  ],
  selectable: ['.status.state'],
  validations: {
    'spec.fees.shares': [
      {
        rule: 'self.operators + self.executors + self.verifiers + self.dividends + self.treasury == 10000',
        message: 'shares must sum to 10000 basis points',
      },
    ],
  },
});

export const Epoch = projection({
  kind: 'Epoch',
  plural: 'epochs',
  shortNames: ['ep-scp'],
  description: 'A window of settlement, reward and replay (G2).',
  spec: EpochSpec,
  status: EpochStatus,
  columns: [
    { name: 'Number', jsonPath: '.spec.number', type: 'integer', description: 'Number of the epoch.' },
    state,
    { name: 'Policy', jsonPath: '.spec.policyVersion', type: 'integer', description: 'Policy version in force.' },
    { name: 'Tasks', jsonPath: '.status.tasks', type: 'integer', description: 'Tasks verified in it.' },
    { name: 'Start', jsonPath: '.spec.start', description: 'First moment, in log time.' },
    { name: 'End', jsonPath: '.status.until', description: 'When it ended, or will.' },
  ],
  selectable: ['.status.state'],
});

export const Settlement = projection({
  kind: 'Settlement',
  plural: 'settlements',
  shortNames: ['stl'],
  description:
    'A batch of tasks of one epoch and its transaction on chain, the only basis for rewards and payouts (P1, P2).',
  spec: SettlementSpec,
  status: SettlementStatus,
  columns: [
    { name: 'Epoch', jsonPath: '.spec.epoch', type: 'integer', description: 'Epoch of its tasks.' },
    { name: 'Tasks', jsonPath: '.spec.taskCount', type: 'integer', description: 'Number of tasks.' },
    state,
    { name: 'Taken', jsonPath: '.status.taken', description: 'SYM taken from escrows.' },
    { name: 'Transaction', jsonPath: '.status.transaction', priority: 1, description: 'Hash of the transaction.' },
  ],
  selectable: ['.status.state'],
});

export const Actor = projection({
  kind: 'Actor',
  plural: 'actors',
  shortNames: ['act'],
  description: 'A key with a role: an enterprise, a submitter or a producer (N3-N5).',
  spec: ActorSpec,
  status: ActorStatus,
  columns: [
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
  selectable: ['.spec.role', '.status.state', '.spec.address'],
  validations: {
    spec: [
      {
        rule: "has(self.enterprise) == (self.role == 'enterprise')",
        message: 'spec.enterprise is for enterprises, and needed there',
      },
    ],
  },
});

export const Domain = projection({
  kind: 'Domain',
  plural: 'domains',
  shortNames: ['dom'],
  description: 'A domain of the semantic catalogue: global, family, concrete or sub-domain (S4).',
  spec: DomainSpec,
  status: DomainStatus,
  columns: [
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
  selectable: ['.spec.parent'],
});

export const CanonicalAttribute = projection({
  kind: 'CanonicalAttribute',
  plural: 'canonicalattributes',
  shortNames: ['ca'],
  description: 'An attribute of the semantic catalogue, of exactly one domain (S1).',
  spec: CanonicalAttributeSpec,
  status: CanonicalAttributeStatus,
  columns: [
    { name: 'Attribute', jsonPath: '.spec.name', description: 'Name in the catalogue.' },
    { name: 'Domain', jsonPath: '.spec.domain', description: 'Domain that it belongs to.' },
    { name: 'Type', jsonPath: '.spec.type', description: 'Type of its values.' },
    state,
  ],
  selectable: ['.spec.domain', '.status.state'],
});

export const QueryAttribute = projection({
  kind: 'QueryAttribute',
  plural: 'queryattributes',
  shortNames: ['qa'],
  description:
    'An attribute that tasks may name: derived from a canonical attribute, never finer than its granularity (S2).',
  spec: QueryAttributeSpec,
  status: QueryAttributeStatus,
  columns: [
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
  selectable: ['.spec.domain', '.status.state'],
  validations: {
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
});
