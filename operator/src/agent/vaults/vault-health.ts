/** Asks Vaults how they are. */
import * as z from 'zod';
import { decodeCanonical } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { LocalAttribute } from '@scs/protocol/log';
import { RestoreOutcome, RulesReport, SourcesReport } from '@scs/protocol/resources';
import {
  authoritiesFor,
  clientCredentials,
  enterpriseIdentity,
  grpcClient,
  VaultNode,
  type TlsFiles,
} from '@scs/proto';
import type { VaultHealth } from './decide-vault.ts';

interface Caller {
  readonly genesis: Genesis;
  /** The enterprise's address. */
  readonly address: string;
  readonly tls: TlsFiles;
}

/** Throws on invalid bytes. These attributes go into an offer, so they are validated as input. */
const localAttributesOf = (bytes: Uint8Array): readonly LocalAttribute[] =>
  bytes.length === 0 ? [] : z.array(LocalAttribute).max(64).parse(decodeCanonical(bytes));

/**
 * Returns a health check with one cached client per Vault. An unreachable Vault gives undefined.
 */
export const vaultHealth = (
  { genesis, address, tls }: Caller,
  log: { readonly debug: (facts: object, message: string) => void },
) => {
  const credentials = clientCredentials(tls, authoritiesFor(genesis, tls), enterpriseIdentity(address));
  const clients = new Map<string, ReturnType<typeof connect>>();
  const connect = (target: string) => grpcClient(VaultNode, target, credentials);
  return async (target: string, signal: AbortSignal): Promise<VaultHealth | undefined> => {
    const client = clients.get(target) ?? connect(target);
    clients.set(target, client);
    try {
      const reply = await client.health({}, { timeoutMs: 5_000, signal });
      const { ready, reason, message, publicKey, noiseKeyCommitment } = reply;
      return {
        ready,
        reason,
        message,
        publicKey,
        noiseKeyCommitment,
        journal: { sequence: reply.journalSequence, head: reply.journalHead },
        localAttributes: localAttributesOf(reply.localAttributes),
        lastBackupTime: reply.lastBackupTime?.slice(0, 32),
        lastRestore: reply.lastRestore ? RestoreOutcome.parse(JSON.parse(reply.lastRestore)) : undefined,
        sources: reply.sources ? SourcesReport.parse(JSON.parse(reply.sources)) : undefined,
        rules: reply.rules ? RulesReport.parse(JSON.parse(reply.rules)) : undefined,
      };
    } catch (cause) {
      log.debug({ target, cause: cause instanceof Error ? cause.message : String(cause) }, 'the Vault does not answer');
      return undefined;
    }
  };
};
