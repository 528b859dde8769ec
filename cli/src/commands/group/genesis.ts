/** `genesis build` and `genesis show` (rule G7). */
import { dirname, resolve } from 'node:path';
import { genesisFileOf, ScsError, writeOutput } from '@scs/client/core';
import { semanticVersion } from '@scs/protocol/catalogue';
import { encodeGenesis } from '@scs/protocol/governance';
import { loadGenesis } from '@scs/client/cluster';
import { rehearsalLines, requireFitForMoney } from '../../founding/real-money.ts';
import { defineCommand } from '../../shell/command.ts';
import { buildGenesis, readGenesisConfig, requireYearlyLimit } from '../../genesis/build.ts';
import { ALLOW_OPTION, parseAllowOption } from '../../source/allowed.ts';
import { votedCatalogue } from '../../genesis/catalogue-file.ts';
import { printGenesis } from '../../genesis/print.ts';

export const genesisBuild = defineCommand({
  usage:
    'kubectl symphony group genesis build -f genesis.yaml --out genesis.bin [--allow HEX=COMMIT ...] [--measurement HEX ...]',
  about: `Collects the masters' and first actors' public keys, the policy, the catalogue and the chain into one file of canonical
bytes. Its digest is in every certificate. Both charts take the file.`,
  options: {
    file: { short: 'f', value: 'FILE', help: 'configuration (see examples/production/genesis.yaml)' },
    out: { value: 'FILE', help: 'where to write' },
    ...ALLOW_OPTION,
    measurement: { value: 'HEX', help: 'allow this enclave measurement (48 bytes) too; repeatable' },
  },
  run: async (invocation) => {
    const out = invocation.required('out');
    const file = invocation.required('file');
    const config = await readGenesisConfig(file);
    const genesis = await buildGenesis(
      config,
      file,
      invocation.texts('measurement'),
      parseAllowOption(invocation.texts('allow')),
      invocation.now(),
    );
    const keyFolders = [...config.masters, ...config.recoveryKeys].map((path) => resolve(dirname(file), path));
    requireYearlyLimit(genesis);
    requireFitForMoney(genesis, keyFolders);
    await writeOutput(out, encodeGenesis(genesis));
    printGenesis(genesis, invocation);
    for (const line of rehearsalLines(genesis, keyFolders)) invocation.out(line);
  },
});

export const genesisShow = defineCommand({
  usage: 'kubectl symphony group genesis show FILE [--catalogue FILE ...]',
  about: "FILE is a genesis file (default: $SCS_GENESIS, or the remembered group's).",
  options: {
    catalogue: {
      value: 'FILE',
      help: 'print only the semantic version that this table file leads to; repeat it for each vote, in order',
    },
  },
  arguments: 1,
  run: async (invocation) => {
    const file = invocation.positionals[0] ?? genesisFileOf(invocation);
    if (!file) throw new ScsError('GenesisMissing', 'Which genesis? Give its FILE or set SCS_GENESIS.');
    const genesis = await loadGenesis(file);
    if (invocation.texts('catalogue').length === 0) return printGenesis(genesis, invocation);
    invocation.out(semanticVersion(await votedCatalogue(invocation, genesis)));
  },
});
