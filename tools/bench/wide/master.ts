/**
 * Applies a file of blocks as a master does, and prints the CPU time after each. It is a
 * process of its own, because the one that made the blocks remembers their signatures.
 */
import { readFileSync } from 'node:fs';
import { decodeBlock, decodeGenesisFile } from '@scs/protocol/log';
import { genesisDigest } from '@scs/protocol/governance';
import { applyBlock, initialState } from '@scs/protocol/rules';
import { utf8 } from '@scs/protocol/core';
import { aWideTask, aWorldOfEnterprises } from '@scs/protocol/testing/many-vaults.ts';
import { processorMs } from '../machine.ts';

// A master that has run for a while has compiled the rules.
const other = aWorldOfEnterprises(10);
for (let i = 0; i < 3; i++) other.runTo(other.submit(aWideTask()), 'completed');

const [genesisFile = '', blocksFile = ''] = process.argv.slice(2);
const genesis = decodeGenesisFile(readFileSync(genesisFile));
const group = { genesis, genesisDigest: genesisDigest(genesis) };
let state = initialState(genesis);
const times = readFileSync(blocksFile, 'utf8')
  .split('\n')
  .map((line) => {
    const applied = applyBlock(state, decodeBlock(utf8(line)), group);
    if (!applied.ok) throw new Error(applied.fault.message);
    state = applied.state;
    state.root();
    return processorMs();
  });
process.stdout.write(JSON.stringify(times));
