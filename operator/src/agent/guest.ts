/** Gives an enclave's pod the annotations for Kata (rule A2). */
import { readFile } from 'node:fs/promises';
import { guestAnnotations } from '@scs/runtime';
import type { AgentConfig } from './config.ts';

/** Throws an Error if the initdata is too large for an annotation. */
export const withGuest = async (config: AgentConfig): Promise<AgentConfig> =>
  config.initdataFile === undefined
    ? config
    : { ...config, guest: guestAnnotations(await readFile(config.initdataFile), config.runtimeClass) };
