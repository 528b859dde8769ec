import { readConfig, type AgentConfig } from '../config.ts';

/** An agent's configuration with the required settings, and the given ones over them. */
export const aConfig = (environment: Readonly<Record<string, string>> = {}): AgentConfig =>
  readConfig({
    SCS_NAMESPACE: 'alder',
    SCS_GENESIS: '/g',
    SCS_KEYS: '/k',
    SCS_TLS: '/t',
    SCS_MASTERS: 'a:1,b:1,c:1',
    SCS_IMAGE_VAULT: 'v',
    SCS_IMAGE_SIDECAR: 's',
    SCS_IMAGE_EXECUTOR: 'e',
    ...environment,
  });
