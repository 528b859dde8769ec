import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { aMeasure, anAttribute, aPredicate, address, aSlice, aSource, aTask, aVault, minimalSpec, rights } from './objects.ts';

/** Objects that a schema rejects, with the field that the error names. */
export const bounds: readonly (readonly [what: string, object: KubeObject, answer: string])[] = [
    ['a class that does not exist', aTask('x', { ...minimalSpec, class: 'mine' }), 'spec.class'],
    ['no submitter', aTask('x', { ...minimalSpec, submitter: undefined }), 'spec.submitter'],
    ['an address of another form', aTask('x', { ...minimalSpec, submitter: '0xABC' }), 'spec.submitter'],
    ['an amount as a number', aTask('x', { ...minimalSpec, maxFee: 25 }), 'spec.maxFee'],
    ['an amount with too many digits', aTask('x', { ...minimalSpec, maxFee: '1.123456789' }), 'spec.maxFee'],
    ['a deadline out of bounds', aTask('x', { ...minimalSpec, deadlineSeconds: 9 }), 'spec.deadlineSeconds'],
    ['a day that is none', aTask('x', aPredicate({ attribute: 'a', from: 'monday' })), 'from'],
    [
      'too many predicates',
      aTask('x', { ...minimalSpec, query: { domain: 'd', where: Array(17).fill({ attribute: 'a', in: ['b'] }) } }),
      'spec.query.where',
    ],
    ['a size band out of bounds', aVault('x', { sizeBand: 32 }), 'spec.sizeBand'],
    ['no domain', aVault('x', { domains: [] }), 'spec.domains'],
    ['scratch out of bounds', aVault('x', { resources: { memoryMiB: 65536, scratchMiB: 2048 } }), 'spec.resources.scratchMiB'],
    ['scratch that takes the memory', aVault('x', { resources: { scratchMiB: 1024 } }), 'at least four times scratchMiB'],
    ['a domain twice', aVault('x', { domains: Array(2).fill({ name: 'd', usages: ['marketing'], classes: ['query'] }) }), 'Duplicate'],
    ['rights that nobody can use', aVault('x', { rights: { tlsSecret: 's' } }), 'set oidc or subjectKeys'],
    [
      'an issuer without keys',
      aVault('x', { rights: { tlsSecret: 's', oidc: { issuer: 'https://id.example', audience: 'vault' } } }),
      'set one of jwksUrl and jwks',
    ],
    ['an attribute of its own twice', aVault('x', { attributes: Array(2).fill(anAttribute) }), 'Duplicate'],
    [
      'two columns for one attribute',
      aVault('x', {
        importVolumeClaim: 'c',
        sources: [{ ...aSource, mapping: { attributes: ['a', 'b'].map((column) => ({ attribute: 'purchase.day', column })) } }],
      }),
      'Duplicate',
    ],
    ['an actor twice', aVault('x', { actors: [address, address] }), 'Duplicate'],
    ['a deadline that is no time', aSlice('x', { deadline: 'soon' }), 'spec.deadline'],
];

/** Objects that a CEL rule rejects, with the rule's advice. */
export const rules: readonly (readonly [what: string, object: KubeObject, answer: string])[] = [
    ['SQL without its plan', aTask('x', { ...minimalSpec, query: undefined, sql: 'SELECT 1' }), 'fill in the plan'],
    ['SQL beside a query', aTask('x', { ...minimalSpec, sql: 'SELECT 1', sqlPlan: '{}' }), 'in place of spec.query'],
    ['a query task without a query', aTask('x', { ...minimalSpec, query: undefined }), 'needs spec.query'],
    ['a query in a task of another class', aTask('x', { ...minimalSpec, class: 'train' }), 'spec.query is for tasks of class query'],
    [
      'no epsilon at all',
      aTask('x', { ...minimalSpec, privacy: { epsilon: '0.00', minimumResultCardinality: 20 } }),
      'epsilon must be above zero',
    ],
    ['a predicate that names nothing', aTask('x', aPredicate({ attribute: 'a' })), 'either groups (in) or a range'],
    [
      'a predicate that names groups and days',
      aTask('x', aPredicate({ attribute: 'a', in: ['b'], from: '2030-01-01' })),
      'either groups (in) or a range',
    ],
    [
      'a range that ends before it begins',
      aTask('x', aPredicate({ attribute: 'a', from: '2030-02-01', until: '2030-01-01' })),
      'from must be before until',
    ],
    ['a name too long to name others after', aTask('x'.repeat(64)), '63 characters at most'],
    ['a Vault whose name is no DNS label', aVault('north.east'), 'must be a DNS label'],
    [
      'sources without a volume',
      aVault('x', { sources: [{ domain: 'retail.purchase', format: 'csv', path: 'a.csv' }] }),
      'sources need importVolumeClaim',
    ],
    [
      'a source that is neither files nor a database',
      aVault('x', { importVolumeClaim: 'c', sources: [{ domain: 'retail.purchase', path: 'a.csv' }] }),
      'either format and path, or postgres and a name',
    ],
    [
      'a cursor without a key',
      aVault('x', { sources: [{ name: 'a', domain: 'retail.purchase', postgres: { host: 'a', database: 'a', secret: 'a', query: 'a', cursor: 'a' } }] }),
      'a cursor needs mapping.key',
    ],
    [
      'a catalog for files',
      aVault('x', { importVolumeClaim: 'c', sources: [{ domain: 'retail.purchase', format: 'csv', path: 'a', catalog: { url: 'https://a', table: 'a.b' } }] }),
      'catalog is for format: iceberg',
    ],
    [
      'a source of a domain not offered',
      aVault('x', { importVolumeClaim: 'c', sources: [{ domain: 'other', format: 'csv', path: 'a.csv' }] }),
      'must belong to one of spec.domains',
    ],
    ['a source of nothing', aVault('x', { importVolumeClaim: 'c', sources: [{ format: 'csv', path: 'a.csv' }] }), 'either a domain, or consents'],
    ['corrections without a key', aVault('x', { sources: [{ ...aSource, mapping: { changed: 'replace' } }] }), 'changed and deleted need key'],
    ['a period without an end', aVault('x', { sources: [{ ...aSource, mapping: { replaces: { from: '2026-03-01' } } }] }), 'either period, or from and to'],
    ['a calling code for addresses', aVault('x', { subjects: { kind: 'email', countryCode: 65 } }), 'countryCode is for kind: phone'],
    [
      'a journal both here and there',
      aVault('x', { journal: { volumeClaim: 'c', s3: { bucket: 'abc', region: 'r' } }, cloudSecret: 's' }),
      'one of volumeClaim, s3 and azure',
    ],
    ['segments without a bucket', aVault('x', { segments: {}, cloudSecret: 's' }), 'set one of s3 and azure'],
    ['an approval without a text', aVault('x', { approvals: [{ name: 'a', actor: address, usage: 'analytics', digest: '0'.repeat(64), plan: '' }] }), 'set one of sql and study'],
    ['a container without credentials', aVault('x', { backup: { azure: { account: 'abc', container: 'abc' } } }), 'need cloudSecret'],
    [
      'a table in Azure',
      aVault('x', { cloudSecret: 's', sources: [{ domain: 'retail.purchase', format: 'delta', path: 'a/', azure: { account: 'abc', container: 'abc' } }] }),
      'azure is for files',
    ],
    ['a claim for backups of no size', aVault('x', { backup: { size: 'big' } }), 'a quantity above zero'],
    [
      'a bucket without credentials',
      aVault('x', { backup: { s3: { bucket: 'abc', region: 'r' } } }),
      'need cloudSecret, or serviceAccountName',
    ],
    ['a day that no calendar has', aTask('x', aPredicate({ attribute: 'a', from: '2030-02-30', until: '2030-13-01' })), 'no calendar has'],
    ['a range without an end', aTask('x', aPredicate({ attribute: 'a', from: '2030-02-01' })), 'from and until'],
    [
      'an alternative that names nothing',
      aTask('x', { ...minimalSpec, query: { domain: 'd', anyOf: [[{ attribute: 'a' }, { attribute: 'b', in: ['c'] }]] } }),
      'either groups (in) or a range',
    ],
    ['a quantile without a rank', aTask('x', aMeasure({ kind: 'quantile', attribute: 'a' })), 'needs a rank between 0 and 1'],
    ['a sum with one', aTask('x', aMeasure({ kind: 'sum', attribute: 'a', rank: '0.5' })), 'sums and means take none'],
    ['a clipped quantile', aTask('x', aMeasure({ kind: 'quantile', attribute: 'a', rank: '0.5', clipAt: 5 })), 'takes no clipAt'],
    [
      'an audience for analytics',
      aTask('x', { ...minimalSpec, usage: 'analytics', query: { domain: 'd', audience: { expiresSeconds: 60 } } }),
      'an audience is for usage marketing',
    ],
    [
      'an epsilon finer than is counted',
      aTask('x', { ...minimalSpec, privacy: { epsilon: '0.5000001', minimumResultCardinality: 20 } }),
      'six decimals at most',
    ],
    [
      'half a micro-rho',
      aVault('x', { limits: [{ usage: 'marketing', microRho: '0.5' }] }),
      'microRho is rounded down to a whole number, here to 0',
    ],
    ['half a micro-rho a day', aVault('x', { quotas: [{ microRhoPerDay: '0.5' }] }), 'say 0 or at least 1'],
    ['a size that is none', aVault('x', { storage: { size: 'lots' } }), 'size is a quantity above zero, such as 10Gi'],
    ['no room at all', aVault('x', { storage: { size: '0' } }), 'size is a quantity above zero'],
    ['quotas that contradict each other', aVault('x', { quotas: [{ openTasks: 1 }, { openTasks: 2 }] }), 'contradict each other: keep one'],
    ['a measurement cut short', aVault('x', { measurements: ['ab'] }), '96 hexadecimal digits'],
    ['a claim by no name', aVault('x', { importVolumeClaim: 'The Files' }), 'no name of a PersistentVolumeClaim'],
    ['a Secret by no name', aVault('x', { cloudSecret: 'a/b' }), 'no name of a Secret'],
    ['keys that are none', aVault('x', { rights: { ...rights, oidc: { ...rights.oidc, jwks: 'none' } } }), 'a JSON Web Key Set'],
    ['a slice without a Vault', aSlice('x', { vault: undefined }), 'a slice names its Vault'],
    ['an aggregator with a Vault', aSlice('x', { role: 'aggregator' }), 'an aggregator names none'],
];
