/** The Vault's custom resource: its columns, and the CEL rules that the API server checks. */
import { CRON_ADVICE, isCronInCel, isZoneInCel, ZONE_ADVICE } from '../cron-syntax.ts';
import type { Definition, Validation } from '../definition.ts';
import { VaultSpec, VaultStatus } from '../vault.ts';
import { age, immutable, readiness, readyMessage, unlessStored } from './parts.ts';

const positiveSize: Validation = {
  rule: "isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))",
  message: 'size is a quantity above zero, such as 10Gi',
};
const oneStorageLocation: Validation = {
  rule: '[has(self.volumeClaim), has(self.s3), has(self.azure)].filter(isSet, isSet).size() <= 1',
  message: 'set at most one of volumeClaim, s3 and azure',
};
/**
 * Limits are rounded down to whole micro-rho (B5), so a fraction would silently forbid everything.
 */
const zeroOrAtLeastOne = (field: string): Validation => ({
  rule: `!has(self.${field}) || !self.${field}.matches('^0[.]0*[1-9]')`,
  message: `${field} is rounded down to a whole number, here to 0: say 0 or at least 1`,
});

/** CEL terms that compare an optional field of two quotas, `a` and `b`. */
const differIn = (field: string): string =>
  `has(a.${field}) != has(b.${field}) || (has(a.${field}) && a.${field} != b.${field})`;
const agreeIfBothSet = (field: string): string => `(!has(a.${field}) || !has(b.${field}) || a.${field} == b.${field})`;

const scopesDiffer = ['actor', 'usage'].map(differIn).join(' || ');
const limitsAgree = ['openTasks', 'tasksPerDay', 'microRhoPerDay'].map(agreeIfBothSet).join(' && ');

/**
 * Any two quotas differ in actor or usage, or agree in each limit that both set. Optional fields
 * are compared one by one, because CEL's optional syntax exceeds the cost limit.
 */
const quotasAgree: Validation = {
  rule: `self.all(a, self.all(b, (${scopesDiffer}) || (${limitsAgree})))`,
  message: 'two quotas of the same actor and usage contradict each other: keep one',
};
/** CEL's `format.dns1123Subdomain` says the same, but needs Kubernetes 1.32. */
const IS_OBJECT_NAME = "size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')";
const objectName = (what: string): Validation => ({
  rule: IS_OBJECT_NAME,
  message: `this is no name of a ${what}: lowercase letters, digits, - and .`,
});

/** A source has no `oldSelf` of its own, because its list has no keys. So this rule is for the list. */
const inSchedules = (field: string, isValid: (text: string) => string, advice: string): Validation =>
  unlessStored(
    `self.all(s, !has(s.schedule) || !has(s.schedule.${field}) || ${isValid(`s.schedule.${field}`)})`,
    `in each schedule.${field}, ${advice}`,
  );

const USES_CLOUD = [
  'has(self.encryption)',
  '(has(self.journal) && (has(self.journal.s3) || has(self.journal.azure)))',
  '(has(self.backup) && (has(self.backup.s3) || has(self.backup.azure)))',
  'has(self.segments)',
  '(has(self.sources) && self.sources.exists(s, has(s.s3) || has(s.azure)))',
].join(' || ');

export const Vault: Definition = {
  kind: 'Vault',
  plural: 'vaults',
  shortNames: ['vt'],
  namespaced: true,
  description:
    "An enterprise's store of records, consents and privacy ledgers, and what it permits. It is deny-by-default, and governance can only narrow it. " +
    'Records, consents and people are never in this object.',
  spec: VaultSpec,
  status: VaultStatus,
  columns: [
    ...readiness,
    { name: 'Size', jsonPath: '.spec.sizeBand', type: 'integer', description: 'Public size band.' },
    {
      name: 'Registered',
      jsonPath: '.status.registeredAtHeight',
      type: 'integer',
      description: 'Height at which the masters registered it.',
    },
    { name: 'Owed', jsonPath: '.status.owed', priority: 1, description: 'SYM in its pots that wait for a payout.' },
    {
      name: 'Enterprise',
      jsonPath: '.spec.enterprise',
      priority: 1,
      description: 'Name or account address of the enterprise.',
    },
    { name: 'Key', jsonPath: '.status.publicKey', priority: 1, description: "The Vault's Ed25519 key." },
    age,
    {
      name: 'Restorable',
      jsonPath: '.status.conditions[?(@.type=="Restorable")].status',
      description: 'Whether a backup can bring it back.',
    },
    { name: 'Backup', jsonPath: '.status.lastBackupTime', type: 'date', description: 'Time since the last backup.' },
    {
      name: 'Heartbeat',
      jsonPath: '.status.lastHeartbeatTime',
      type: 'date',
      description: 'Time since the agent last looked.',
    },
    readyMessage,
  ],
  selectable: ['.spec.enterprise', '.status.state'],
  validations: {
    '': [
      {
        rule: "self.metadata.name.size() <= 40 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",
        message:
          'metadata.name must be a DNS label of at most 40 characters: a Service and a StatefulSet are named after it',
      },
    ],
    'spec.enterprise': [immutable('spec.enterprise', 'a Vault belongs to one enterprise for good')],
    'spec.storage': [
      {
        rule: 'has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)',
        message:
          "spec.storage.storageClassName is immutable: a volume can't be exchanged under the records; make another Vault",
      },
    ],
    spec: [
      {
        rule: '!has(self.sources) || has(self.importVolumeClaim) || self.sources.all(s, has(s.s3) || has(s.azure) || has(s.postgres))',
        message: 'sources need importVolumeClaim, or each a bucket (s3 or azure)',
      },
      {
        rule: `has(self.cloudSecret) || has(self.serviceAccountName) || !(${USES_CLOUD})`,
        message: 'azure, s3 and kms need cloudSecret, or serviceAccountName with a role of the cloud',
      },
      {
        rule: '!has(self.sources) || self.sources.all(s, !has(s.domain) || self.domains.exists(d, d.name == s.domain))',
        message: 'each source must belong to one of spec.domains',
      },
      {
        rule: "!has(self.receipts) || self.domains.exists(d, d.name == 'retail.receipt' && 'parse' in d.classes)",
        message: 'receipts need the domain retail.receipt with class parse in spec.domains',
      },
      {
        rule:
          '!has(self.receipts) || self.receipts.folders.all(f, ' +
          'has(f.s3) ? has(self.cloudSecret) || has(self.serviceAccountName) : has(self.importVolumeClaim))',
        message: 'receipts.folders need importVolumeClaim, or a bucket (s3) with cloudSecret or serviceAccountName',
      },
    ],
    'spec.matching': [
      unlessStored(
        "has(self.neutralHost) || !self.hosts.exists(h, self.partners.exists(p, p.startsWith(h + '/')))",
        "a partner is among the hosts, and one that breaks its own machine's enclave can read your people's rows. Set neutralHost: true and list a third enterprise, or neutralHost: false if you trust the partner with that",
      ),
    ],
    'spec.approvals[]': [{ rule: 'has(self.sql) != has(self.study)', message: 'set one of sql and study' }],
    'spec.segments': [{ rule: 'has(self.s3) != has(self.azure)', message: 'set one of s3 and azure' }],
    'spec.sources': [inSchedules('cron', isCronInCel, CRON_ADVICE), inSchedules('timeZone', isZoneInCel, ZONE_ADVICE)],
    'spec.sources[]': [
      {
        rule: "!has(self.azure) || (!has(self.s3) && has(self.format) && !(self.format in ['delta', 'iceberg']))",
        message: 'azure is for files, in place of s3; put a Delta Lake or Iceberg table on the import volume',
      },
      {
        rule: 'has(self.postgres) ? has(self.name) && !has(self.format) && !has(self.path) && !has(self.s3) : has(self.format) && has(self.path)',
        message: 'a source has either format and path, or postgres and a name',
      },
      {
        rule: '!has(self.postgres) || !has(self.postgres.cursor) || !has(self.domain) || (has(self.mapping) && has(self.mapping.key))',
        message: 'a cursor needs mapping.key, because some rows are read twice',
      },
      {
        rule: 'has(self.consents) ? !has(self.domain) && !has(self.mapping) && !has(self.takenBack) : has(self.domain)',
        message: 'a source has either a domain, or consents without domain, mapping and takenBack',
      },
      { rule: '!has(self.overdueAfterHours) || has(self.consents)', message: 'overdueAfterHours is for consents' },
      {
        rule: 'has(self.consents) || !(has(self.whole) || has(self.waived))',
        message: 'whole and waived are for consents',
      },
      {
        rule: 'has(self.grant) ? has(self.basis) && has(self.domain) : !has(self.basis)',
        message: 'grant and basis go together, in a source with a domain',
      },
      {
        rule: "!has(self.catalog) || (has(self.format) && self.format == 'iceberg')",
        message: 'catalog is for format: iceberg',
      },
    ],
    'spec.sources[].mapping': [
      { rule: 'has(self.key) || !(has(self.changed) || has(self.deleted))', message: 'changed and deleted need key' },
    ],
    'spec.sources[].mapping.where[]': [{ rule: 'has(self.is) != has(self.isNot)', message: 'set one of is and isNot' }],
    'spec.sources[].mapping.replaces': [
      {
        rule: 'has(self.from) == has(self.to) && has(self.period) != has(self.from)',
        message: 'set either period, or from and to',
      },
    ],
    'spec.subjects': [
      { rule: "self.kind == 'phone' || !has(self.countryCode)", message: 'countryCode is for kind: phone' },
    ],
    'spec.resources': [
      {
        rule: 'self.scratchMiB * 4 <= self.memoryMiB',
        message: 'scratch is memory: memoryMiB must be at least four times scratchMiB',
      },
    ],
    'spec.measurements[]': [
      { rule: 'self.size() == 96', message: 'a measurement has 48 bytes: 96 hexadecimal digits' },
    ],
    'spec.limits[]': [
      zeroOrAtLeastOne('microRho'),
      {
        rule: "self.usage != 'all' || (has(self.until) && !has(self.microRho) && !has(self.replenishEvery))",
        message: 'name a usage: an entry for all usages has only until',
      },
    ],
    'spec.quotas[]': [zeroOrAtLeastOne('microRhoPerDay')],
    'spec.quotas': [quotasAgree],
    'spec.storage.size': [positiveSize],
    'spec.storage.storageClassName': [{ ...objectName('StorageClass'), rule: `self == '' || ${IS_OBJECT_NAME}` }],
    'spec.importVolumeClaim': [objectName('PersistentVolumeClaim')],
    'spec.journal.volumeClaim': [objectName('PersistentVolumeClaim')],
    'spec.backup.volumeClaim': [objectName('PersistentVolumeClaim')],
    'spec.cloudSecret': [objectName('Secret')],
    'spec.activation.keySecret': [objectName('Secret')],
    'spec.rights.tlsSecret': [objectName('Secret')],
    'spec.rights.oidc.jwks': [
      { rule: `self.contains('"keys"')`, message: 'jwks is a JSON Web Key Set: {"keys": [...]}' },
    ],
    'spec.journal': [oneStorageLocation],
    'spec.backup': [
      oneStorageLocation,
      { rule: '!has(self.restore) || !has(self.enabled) || self.enabled', message: 'restore needs enabled backups' },
    ],
    'spec.journal.size': [positiveSize],
    'spec.backup.size': [positiveSize],
    'spec.journal.storageClassName': [objectName('StorageClass')],
    'spec.backup.storageClassName': [objectName('StorageClass')],
    'spec.rights': [
      {
        rule: 'has(self.oidc) || (has(self.subjectKeys) && self.subjectKeys)',
        message: 'set oidc or subjectKeys: else no subject can sign in',
      },
    ],
    'spec.rights.oidc': [{ rule: 'has(self.jwksUrl) != has(self.jwks)', message: 'set one of jwksUrl and jwks' }],
  },
  lists: {
    'spec.domains': { keys: ['name'] },
    'spec.domains[].usages': 'set',
    'spec.domains[].classes': 'set',
    'spec.rights.auditorKeys': 'set',
    'spec.actors': 'set',
    'spec.rules': { keys: ['actor'] },
    'spec.rules[].tables': { keys: ['name'] },
    'spec.approvals': { keys: ['name'] },
    'spec.measurements': 'set',
    'spec.limits': { keys: ['usage'] },
    'spec.attributes': { keys: ['name'] },
    'spec.sources[].mapping.computed': { keys: ['column'] },
    'spec.sources[].mapping.attributes': { keys: ['attribute'] },
    'spec.sources[].mapping.attributes[].values': { keys: ['from'] },
  },
};
