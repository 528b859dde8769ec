/**
 * Who may import whom (docs/internals/architecture.md has the table). The rules of the protocol stay pure, the two trust domains apart, and
 * what is licensed for development stays out of what we ship.
 */
const { Visitor } = require('@swc/core/Visitor.js');

// swc parses for dependency-cruiser, as TypeScript 7 has no JavaScript API; its visitor doesn't know `using` yet.
const original = Reflect.get(Visitor.prototype, 'visitStatement');
Visitor.prototype.visitStatement = function (statement) {
  if (statement.type !== 'UsingDeclaration') return Reflect.apply(original, this, [statement]);
  statement.decls = this.visitVariableDeclarators(statement.decls);
  return statement;
};

const tests = '(\\.test\\.ts$|/testing/|^test/|^tools/(bench|cluster|demo)/|^contracts/devnet/bench\\.ts$)';
const programs = 'operator|vault|enclave-sidecar|executor|cli';
const libraries = 'proto|packages/runtime|packages/ingest';
/** These packages run inside the plugin, on top of the client. */
const applications = 'packages/(?:console|pg-server|study-report)';
/** The folders of protocol/src, from the ground up. Each imports only those before it. */
const layers = [
  'core',
  'catalogue',
  'privacy',
  'sql',
  'economy',
  'governance',
  'attestation',
  'plan',
  'resources',
  'task',
  'log',
  'rules',
];
/** The main folders of vault/src, also from the ground up. */
const vaultLayers = [
  'journal',
  'store',
  'import',
  'masters',
  'permissions',
  'uses',
  'tasks',
  'rights-api',
  'receipts',
  'dividends',
  'rights',
];
/** The phases of the SQL planner, in their order. Each imports only those before it. */
const phases = ['parse', 'bind', 'lower', 'split', 'assemble'];
const planner = '^packages/planner/src/';
/** The parts of the planner that the reader of a result needs too. */
const sharedByPlanner = `${planner}(entry-points/|)(errors|formats|marks|postgres)[/.]`;
const pure = { path: '^protocol/src/', pathNot: tests };
/**
 * Where the protocol may use node:crypto (docs/design/agreement.md, "Encodings and cryptography"): hashing, signatures,
 * certificates, keyed noise.
 */
const cryptography =
  '^protocol/src/((core/encoding/hash|core/keys|attestation/x509|privacy/keyed-random)\\.ts|rules/legacy/gen/[^/]+\\.js)$';
/** These files serve every kind of Task, and hand `spec.query` to its own folder. */
const usersOfSpecQuery = [
  '^protocol/src/rules/(index|classes/query)\\.ts$',
  '^executor/src/jobs\\.ts$',
  '^packages/client/src/(session|entry-points/query)\\.ts$',
  '^packages/client/src/(printing/read-result|submit/(expected-error|resolve-task)|status/task-summary)\\.ts$',
  '^packages/console/src/(console|result-view)\\.ts$',
  // An audience's size has the form and the noise of such a query's count.
  '^packages/trial/src/audience\\.ts$',
];
/** These files meet the logs, stores or results of older releases, and hand them to a folder `legacy`. */
const usersOfLegacy = [
  'cli/src/genesis/catalogue-file.ts',
  'cli/src/vault/exec.ts',
  'enclave-sidecar/src/aggregator/aggregator.ts',
  'operator/src/signer/applied-task.ts',
  'operator/src/signer/records.ts',
  'packages/client/src/fit/joined/answer.ts',
  'packages/client/src/model/onnx.ts',
  'packages/client/src/spec-train/onnx.ts',
  'packages/client/src/sql/task-answer.ts',
  'packages/client/src/sql/text-check.ts',
  'packages/client/src/status/task-summary.ts',
  'packages/client/src/study/plan.ts',
  'packages/ingest/src/index.ts',
  'packages/ingest/src/subject-names.ts',
  'packages/planner/src/entry-points/formats.ts',
  'packages/statistics/src/fit/statistics.ts',
  'protocol/src/log/commands.ts',
  'protocol/src/log/state.ts',
  'protocol/src/plan/encoding.ts',
  'protocol/src/plan/index.ts',
  'protocol/src/plan/models/scoring.ts',
  'protocol/src/plan/models/training.ts',
  'protocol/src/rules/apply.ts',
  'protocol/src/rules/index.ts',
  'vault/src/import/delivery/keys.ts',
  'vault/src/import/delivery/records.ts',
  'vault/src/store/journaling/entry-schema.ts',
  'vault/src/store/subjects/consent-roll.ts',
];

module.exports = {
  forbidden: [
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'resolvable',
      comment: 'An import that leads nowhere.',
      severity: 'error',
      from: {},
      to: { couldNotResolve: true },
    },
    {
      name: 'protocol-is-pure',
      comment: 'protocol/ imports itself, zod and @mysten/bcs: no clock, no files, no network (rule X2).',
      severity: 'error',
      from: pure,
      to: { pathNot: '^(protocol/src/|node_modules/(zod|@mysten/bcs)/)', dependencyTypesNot: ['core'] },
    },
    ...layers.slice(0, -1).map((layer, i) => ({
      name: `protocol-${layer}-imports-downward`,
      severity: 'error',
      from: { path: `^protocol/src/${layer}/`, pathNot: tests },
      to: { path: `^protocol/src/(${layers.slice(i + 1).join('|')})/` },
    })),
    {
      name: 'rules-common-imports-no-topic',
      severity: 'error',
      from: { path: '^protocol/src/rules/common/', pathNot: tests },
      to: { path: '^protocol/src/rules/', pathNot: '^protocol/src/rules/common/' },
    },
    {
      name: 'rules-topics-import-no-driver',
      comment: 'apply.ts, tick.ts and the files beside them call the topics, never the other way round.',
      severity: 'error',
      from: { path: '^protocol/src/rules/[^/]+/', pathNot: tests },
      to: { path: '^protocol/src/rules/[^/]+$' },
    },
    {
      name: 'libraries-by-their-entry-points',
      severity: 'error',
      from: { path: '^(packages/[^/]+|[^/]+)/' },
      to: {
        path: `^(protocol|${libraries})/src/`,
        pathNot: '^$1/|/testing/|/(index|escapes|protocol-version|core/message)\\.ts$|/gen/release-10-rules\\.js$',
      },
    },
    ...phases.slice(0, -1).map((phase, i) => ({
      name: `planner-${phase}-imports-earlier-phases`,
      severity: 'error',
      from: { path: `${planner}${phase}/`, pathNot: tests },
      to: { path: `${planner}(${phases.slice(i + 1).join('|')})/` },
    })),
    {
      name: 'planner-types-import-no-phase',
      comment: 'All phases share algebra/, model.ts and refusal.ts.',
      severity: 'error',
      from: { path: `${planner}(algebra/|model\\.ts|refusal\\.ts)`, pathNot: tests },
      to: { path: `${planner}(${phases.join('|')})/` },
    },
    {
      name: 'planner-asks-no-cluster',
      comment: 'A plan follows from the text and the catalogue alone.',
      severity: 'error',
      from: { path: planner, pathNot: tests },
      to: { pathNot: '^(packages/planner|protocol|node_modules)/', dependencyTypesNot: ['core'] },
    },
    {
      name: 'what-the-planner-shares-imports-no-phase',
      severity: 'error',
      from: { path: sharedByPlanner, pathNot: tests },
      to: { path: planner, pathNot: sharedByPlanner },
    },
    {
      name: 'statistics-know-no-cluster-and-no-phase',
      severity: 'error',
      from: { path: '^packages/statistics/', pathNot: tests },
      to: { pathNot: ['^(packages/statistics|protocol)/', sharedByPlanner], dependencyTypesNot: ['core'] },
    },
    {
      name: 'printing-needs-no-planner',
      comment: 'A result must open after the planner has changed (docs/design/planner.md).',
      severity: 'error',
      from: { path: '^packages/client/src/sql/(output|legacy)/', pathNot: tests },
      to: {
        path: `${planner}|^packages/client/src/sql/asking/(budget/split|present)\\.ts$`,
        pathNot: sharedByPlanner,
      },
    },
    {
      name: 'planner-and-statistics-by-their-entry-points',
      comment: 'Their internal/* is for tests and benchmarks.',
      severity: 'error',
      from: { path: '^(packages/[^/]+|cli)/', pathNot: tests },
      to: {
        path: '^packages/(planner|statistics)/src/',
        pathNot: '^$1/|/src/(entry-points/|(errors|estimates|marks|tuning)\\.ts$)',
      },
    },
    {
      name: 'the-client-by-its-entry-points',
      comment: '@scs/client/internal/* is for tests.',
      severity: 'error',
      from: { path: `^(cli/src|operator/src/(?:signer|sponsor)|packages/trial|${applications})/`, pathNot: tests },
      to: {
        path: '^packages/client/',
        pathNot: '^packages/client/src/(index\\.ts|entry-points/)',
      },
    },
    {
      name: 'only-the-engine-of-serve-reads-syntax-trees',
      comment: 'It rewrites what clients of PostgreSQL send. Other commands hand the planner a text.',
      severity: 'error',
      from: { path: `^(cli|${applications})/`, pathNot: '^packages/pg-server/src/engine/' },
      to: { path: '^packages/client/src/entry-points/syntax-tree\\.ts$' },
    },
    {
      name: 'spec-query-gets-no-new-user',
      comment: 'The code of `spec.query` serves only that form. New features build on SQL.',
      severity: 'error',
      from: { pathNot: [tests, '/spec-query/', ...usersOfSpecQuery] },
      to: { path: '/spec-query/|^packages/client/src/entry-points/query\\.ts$' },
    },
    {
      name: 'legacy-gets-no-new-user',
      comment: 'Convert an old format where it is read, so that the rest of the code knows only today’s.',
      severity: 'error',
      from: { pathNot: [tests, '/legacy/', ...usersOfLegacy.map((file) => `^${file}$`)] },
      to: { path: '/legacy/', pathNot: '^node_modules/' },
    },
    {
      name: 'runtime-stands-alone',
      severity: 'error',
      from: { path: '^packages/runtime/' },
      to: { path: '^(protocol|proto|packages/ingest)/' },
    },
    {
      name: 'releases-need-no-test-code',
      severity: 'error',
      from: { path: '^tools/(images|release|scripts/host)/', pathNot: tests },
      to: { path: '^(test|tools/(bench|cluster|demo))/' },
    },
    {
      name: 'protocol-uses-no-node',
      comment: 'Of Node, protocol/ uses node:crypto alone, in the files that `cryptography` names.',
      severity: 'error',
      from: { path: '^protocol/src/', pathNot: `${tests}|${cryptography}` },
      to: { dependencyTypes: ['core'] },
    },
    {
      name: 'protocol-uses-only-crypto-of-node',
      severity: 'error',
      from: { path: cryptography },
      to: { dependencyTypes: ['core'], pathNot: '^(node:)?crypto$' },
    },
    {
      name: 'protocol-imports-no-workspace',
      severity: 'error',
      from: { path: '^protocol/' },
      to: { path: `^(${libraries}|${programs}|contracts|charts|test|tools/(bench|cluster|demo))/` },
    },
    {
      name: 'libraries-import-no-program',
      comment: 'docs/design/agreement.md, "Reading from the masters"',
      severity: 'error',
      from: { path: `^(${libraries})/` },
      to: { path: `^(${programs}|contracts|charts|test|tools/(bench|cluster|demo))/` },
    },
    {
      name: 'programs-share-libraries-only',
      comment:
        'A Vault also asks the executor what a plan needs, so that the two can never differ. The plugin publishes the contracts, and checks a node with the agent’s own pod.',
      severity: 'error',
      from: { path: `^(${programs})/` },
      to: {
        path: `^(${programs}|contracts|charts|test|tools/(bench|cluster|demo))/`,
        pathNot: '^$1/|^(executor/src/demands|operator/src/agent/check-pod|contracts/(initialize|packages))\\.ts$',
      },
    },
    {
      name: 'the-kernel-imports-no-operator',
      severity: 'error',
      from: { path: '^executor/src/kernel/', pathNot: tests },
      to: { pathNot: '^(executor/src/kernel|protocol)/' },
    },
    {
      name: 'the-scan-imports-no-operator',
      severity: 'error',
      from: { path: '^executor/src/scan/', pathNot: tests },
      to: { path: '^executor/src/sql/' },
    },
    {
      name: 'operators-reach-one-person',
      comment: 'They get no file, no database and no memory but through the kernel (docs/internals/kernel.md).',
      severity: 'error',
      from: { path: '^executor/src/sql/', pathNot: tests },
      to: { pathNot: '^(executor/src/(sql/|kernel/for-operators\\.ts$)|protocol/|proto/)' },
    },
    {
      name: 'the-client-imports-no-program',
      severity: 'error',
      from: { path: '^packages/(planner|statistics|client)/' },
      to: { path: `^(${programs}|contracts|charts|test|tools/(bench|cluster|demo))/` },
    },
    {
      name: 'only-a-submitters-programs-import-the-client',
      severity: 'error',
      from: {
        path: `^(protocol|${libraries}|${programs}|contracts)/`,
        pathNot: '^(cli|operator/src/(?:signer|sponsor))/',
      },
      to: { path: '^packages/(planner|statistics|client)/' },
    },
    {
      name: 'the-trial-borrows-computation',
      comment: 'It runs only the executor and the sidecar, through their entry points (docs/design/clients.md).',
      severity: 'error',
      from: { path: '^packages/trial/', pathNot: tests },
      to: {
        path: `^(${programs}|contracts|charts|test|tools/(bench|cluster|demo))/`,
        pathNot: '^(executor|enclave-sidecar)/src/index\\.ts$',
      },
    },
    {
      name: 'applications-import-no-program',
      comment: 'What they need of the plugin comes through a port.',
      severity: 'error',
      from: { path: `^${applications}/` },
      to: { path: `^(${programs}|contracts|charts|test|tools)/` },
    },
    {
      name: 'only-the-plugin-imports-applications',
      severity: 'error',
      from: { pathNot: `^(cli|${applications}|test|tools)/` },
      to: { path: `^${applications}/` },
    },
    {
      name: 'applications-by-their-entry-points',
      severity: 'error',
      from: { path: '^(packages/[^/]+|cli)/', pathNot: tests },
      to: { path: `^${applications}/(src|page)/`, pathNot: '^$1/|/src/(index|start-engine-thread)\\.ts$' },
    },
    {
      name: 'only-the-plugin-imports-the-trial',
      severity: 'error',
      from: { pathNot: '^(packages/(trial|console)|cli|test|tools/(bench|demo))/' },
      to: { path: '^packages/trial/' },
    },
    {
      name: 'contracts-stand-alone',
      severity: 'error',
      from: { path: '^contracts/', pathNot: '\\.test\\.ts$' },
      to: { path: `^(${libraries}|${programs}|charts|test|tools/(bench|cluster|demo))/`, pathNot: '^proto/src/aptos/' },
    },
    {
      name: 'two-trust-domains',
      comment: 'Masters, agent, signer and sponsor share operator/src/kube only (rule N10).',
      severity: 'error',
      from: { path: '^operator/src/(master|agent|signer|sponsor)/' },
      to: { path: '^operator/src/(master|agent|signer|sponsor)/', pathNot: '^operator/src/$1/' },
    },
    {
      name: 'kube-knows-nobody',
      severity: 'error',
      from: { path: '^operator/src/kube/', pathNot: tests },
      to: { path: '^operator/src/(master|agent|signer|sponsor)/' },
    },
    {
      name: 'the-journal-knows-no-store',
      comment: 'The store uses the journal’s chain and its copies, never the other way round.',
      severity: 'error',
      from: { path: '^vault/src/journal/' },
      to: { path: '^vault/', pathNot: '^vault/src/(journal/|durable-file\\.ts$)' },
    },
    {
      name: 'the-store-knows-none-of-its-users',
      comment: 'Of the Vault’s other folders, the store imports only the journal.',
      severity: 'error',
      from: { path: '^vault/src/store/', pathNot: tests },
      to: { path: '^vault/src/[^/]+/', pathNot: '^vault/src/(store|journal)/' },
    },
    ...vaultLayers.slice(0, -1).map((layer, i) => ({
      name: `vault-${layer}-imports-downward`,
      severity: 'error',
      from: { path: `^vault/src/${layer}/`, pathNot: tests },
      to: { path: `^vault/src/(${vaultLayers.slice(i + 1).join('|')})/` },
    })),
    {
      name: 'only-the-staging-of-ingest-loads-duckdb',
      comment: 'Every command of the plugin must load on a machine without DuckDB.',
      severity: 'error',
      from: { path: '^packages/ingest/', pathNot: '^packages/ingest/src/staging/' },
      to: { path: '^(packages/ingest/src/staging|proto|node_modules/@duckdb)/' },
    },
    {
      name: 'no-tests-in-programs',
      comment: 'What ships imports no test and no test builder.',
      severity: 'error',
      from: { path: `^(protocol|${libraries}|packages/[^/]+|${programs}|contracts)/`, pathNot: tests },
      to: { path: '(\\.test\\.ts$|/testing/|^test/)' },
    },
    {
      name: 'development-only-licences',
      comment:
        'BUSL packages (Move compiler and VM, and their loader) are for contracts/ and test/ only: they are in no production image.',
      severity: 'error',
      from: { pathNot: '^(contracts|test|tools/cluster)/' },
      to: { path: '^node_modules/(@initia/|koffi)' },
    },
    {
      name: 'declared',
      comment: 'A package must be in the package.json of the workspace that imports it, or of the root.',
      severity: 'error',
      from: { pathNot: tests },
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown'] },
    },
    {
      name: 'no-development-packages-in-programs',
      severity: 'error',
      from: { path: `^(protocol|${libraries}|packages/[^/]+|${programs})/src/`, pathNot: tests },
      to: { dependencyTypes: ['npm-dev'], dependencyTypesNot: ['type-only'] },
    },
  ],
  options: {
    parser: 'swc',
    tsPreCompilationDeps: true,
    doNotFollow: { path: 'node_modules' },
    // dependency-cruiser can't make swc read JSX.
    exclude: { path: '(^|/)(build|node_modules/@types)/|\\.tsx$' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default'],
      extensions: ['.ts', '.js', '.mjs', '.cjs', '.json'],
    },
  },
};
