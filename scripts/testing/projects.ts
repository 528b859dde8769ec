/** The files of each kind of test. */
export const FILES = {
  unit: '{protocol,proto,runtime,ingest,images,operator,vault,enclave-sidecar,executor,trial,client,cli,test/bench,test/cluster,test/demo,test/group,test/kata,test/privacy,test/python,test/simulation,test/sql,charts,scripts}/**/*.test.ts',
  contracts: 'contracts/**/*.test.ts',
  integration: 'test/integration/**/*.test.ts',
  e2e: 'test/e2e/**/*.test.ts',
} as const;

/** Only `make test-long` runs these. */
export const LONG_FILES = '**/*.long.test.ts';
