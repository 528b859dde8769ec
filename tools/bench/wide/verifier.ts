/** Makes the checks of `verify` on a saved result, with empty caches, and prints their time. */
import { readFileSync } from 'node:fs';
import { decodeSavedResult } from '@scs/client/internal/result/proof.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { failedChecks } from '@scs/client/internal/verify/check.ts';
import { verifyTask } from '@scs/client/internal/verify/verify-task.ts';
import { decodeGenesisFile } from '@scs/protocol/log';
import { processorMs } from '../machine.ts';

const [genesisFile = '', savedFile = ''] = process.argv.slice(2);
const start = processorMs();
const { task, bundle } = decodeSavedResult(await readSavedResult(savedFile));
const genesis = decodeGenesisFile(readFileSync(genesisFile));
const [failed] = failedChecks(verifyTask({ task, genesis, bundle, opening: { kind: 'skipped', why: '' }, chain: '' }));
if (failed) throw new Error(`${failed.name}: ${failed.problem}`);
process.stdout.write(String(processorMs() - start));
