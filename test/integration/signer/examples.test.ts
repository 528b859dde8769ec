/**
 * The signer plans and signs every Task of examples/, against a fake API server with three Vaults.
 */
import { cpSync, globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { readCatalogue } from '@scs/cli/internal/genesis/catalogue-file.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { loadPostgres } from '@scs/client/postgres';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { costOf, idOf, type AppliedTask } from '@scs/operator/internal/signer/applied-task.ts';
import { openGroup } from '@scs/operator/internal/signer/masters/group.ts';
import { nextStep } from '@scs/operator/internal/signer/masters/next-step.ts';
import { generateSealKey } from '@scs/proto';
import { encodeGenesis, usages } from '@scs/protocol/governance';
import { TaskSpec } from '@scs/protocol/resources';
import { aGenesis, enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { assembled } from '@scs/protocol/testing/modules.ts';
import { realClock } from '@scs/runtime';

const EXAMPLES = join(import.meta.dirname, '../../../examples');
const isTask = (file: string): boolean => /^kind: Task$/m.test(readFileSync(join(EXAMPLES, file), 'utf8'));
const WITH_FILES = ['compute/own-program.yaml', 'predictor/audience.yaml'];
/** These need a pilot, in which `house-rules.long.test.ts` and `study.long.test.ts` have the signer answer them. */
const OF_A_PILOT = ['gitops/resources/task.yaml', 'hospitals/by-site.yaml'];
/** This needs its own tables and a joiner, with which the scenario `publisher` has the signer answer it. */
const OF_A_JOIN = 'publisher/task.yaml';
const WITHOUT_FILES = globSync('**/*.yaml', { cwd: EXAMPLES }).filter(
  (file) => isTask(file) && ![...WITH_FILES, ...OF_A_PILOT, OF_A_JOIN].includes(file),
);

const vaults = enterprises.map((name) => `${name}/shoppers`);
const budget = { limit: '4000000', actorShare: '4000000', reserved: '0', spent: '0', actors: [] };
const DOMAIN_STATUS = {
  places: vaults.map((vault) => ({
    vault,
    state: 'Serving',
    active: true,
    sizeBand: 1,
    classes: ['query', 'compute', 'train'],
    usages,
    programs: ['all'],
  })),
  odometers: vaults.flatMap((vault) => usages.map((usage) => ({ vault, usage, ...budget }))),
};

const ending = new AsyncDisposableStack();
const folder = ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-signer-')));
const at = (name: string): string => join(folder.path, name);
const read = (name: string): string => readFileSync(at(name), 'utf8');

beforeAll(async () => {
  // Its start blocks this process, in which the fake server would then close idle connections.
  await loadPostgres();
  cpSync(EXAMPLES, folder.path, { recursive: true });
  writeFileSync(at('compute/program.wasm'), assembled(read('compute/program.wat')));
  const columns = [{ column: 'weeks_away', type: 'number', cuts: [1, 2], effects: [[1], [0], [-1]], missing: [0] }];
  writeFileSync(
    at('predictor/model.json'),
    JSON.stringify({ kind: 'predictor', label: 'buys', intercept: [0], columns }),
  );
  for (const name of ['demo', 'retail']) {
    const catalogue = readCatalogue(read(`${name}/catalogue.yaml`), name, 'Invalid');
    writeFileSync(at(`${name}.bin`), encodeGenesis(aGenesis({ catalogue })));
  }
  const { publicKey, privateKey } = await generateSealKey();
  await submitterFolder(at('keys'), 'roastery', { publicKey, seed: privateKey });
  const server = await testApiServer((path) => {
    if (path.includes('/domains/')) return { body: { status: DOMAIN_STATUS } };
    return /(domains|attributes)$/.test(path) ? { body: { items: [] } } : undefined;
  });
  writeFileSync(at('kubeconfig'), ending.use(server).kubeconfig);
});
afterAll(() => ending.disposeAsync());

const firstSigned = async (yaml: string, catalogue = 'demo'): Promise<TaskSpec> => {
  const config = {
    keysFolder: at('keys'),
    genesisFile: at(`${catalogue}.bin`),
    groupKubeconfig: at('kubeconfig'),
    groupNamespace: 'roastery',
    systemNamespace: undefined,
  };
  const group = await openGroup(config, realClock, new AbortController().signal);
  const task: AppliedTask = parse(yaml);
  const { name } = task.metadata;
  const { unsent } = await nextStep(group, task, {
    version: 1,
    generation: 1,
    id: idOf(task),
    namespace: 'roastery',
    name,
    ...costOf(task),
    steps: [],
  });
  return TaskSpec.parse(JSON.parse(unsent!).spec);
};
const SIGNED = {
  coordination: { quorum: 3 },
  authorization: { publicKey: actorKey('roastery').publicKey, nonce: expect.stringMatching(/^6f6e6365/) as string },
};
const inlined = async (file: string): Promise<string> => (await symphony(['inline', '-f', at(file)])).out;

test.each(WITHOUT_FILES)('%s is signed as it is written', async (file) => {
  expect(await firstSigned(read(file), file.startsWith('retail/') ? 'retail' : 'demo')).toMatchObject(SIGNED);
});

test.each(WITH_FILES)('%s is signed after the command that its refusal gives', async (file) => {
  await expect(firstSigned(read(file))).rejects.toThrow('kubectl symphony inline -f');
  expect(await firstSigned(await inlined(file))).toMatchObject(SIGNED);
});

test("an audience's fitted model is inlined into its SQL", async () => {
  const terms = [{ column: 'cents', range: [0, 9000] }];
  writeFileSync(
    at('churn.json'),
    JSON.stringify({ kind: 'linear', label: 'left', terms, intercept: 1, coefficients: [0.125] }),
  );
  const manifest = parse(read('sql/task.yaml'));
  Object.assign(manifest.spec, {
    class: 'compute',
    usage: 'marketing',
    sql: 'SELECT subject FROM (SELECT subject, sum(spend) AS cents FROM retail.purchase GROUP BY 1) h WHERE score(churn) > 9',
    audience: { expiresSeconds: 600, models: { churn: 'churn.json' } },
  });
  writeFileSync(at('scored.json'), JSON.stringify(manifest));
  expect((await firstSigned(await inlined('scored.json'))).sql).toContain('0.125');
});
