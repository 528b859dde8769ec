/** Asks Vaults how they are. */
import * as z from 'zod';
import { decodeCanonical } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { LocalAttribute, OwnCharges } from '@scs/protocol/log';
import { PayoutsReport, RestoreOutcome, RulesReport, SourcesReport, TablesReport } from '@scs/protocol/resources';
import {
  authoritiesFor,
  clientCredentials,
  enterpriseIdentity,
  grpcClient,
  VaultNode,
  type GrpcClient,
  type TlsFiles,
} from '@scs/proto';
import type { VaultHealth } from './vault-input.ts';
import type { SignedDeclaration } from './enforcement.ts';

interface Caller {
  readonly genesis: Genesis;
  /** The enterprise's address. */
  readonly address: string;
  readonly tls: TlsFiles;
}

/** Throws on invalid bytes. These attributes go into an offer, so they are validated as input. */
const localAttributesOf = (bytes: Uint8Array): readonly LocalAttribute[] =>
  bytes.length === 0 ? [] : z.array(LocalAttribute).max(64).parse(decodeCanonical(bytes));

type VaultClients = (target: string) => GrpcClient<typeof VaultNode>;

/** Keeps one client for each Vault. */
export const vaultClients = ({ genesis, address, tls }: Caller): VaultClients => {
  const credentials = clientCredentials(tls, authoritiesFor(genesis, tls), enterpriseIdentity(address));
  const clients = new Map<string, GrpcClient<typeof VaultNode>>();
  return (target) => {
    const client = clients.get(target) ?? grpcClient(VaultNode, target, credentials);
    clients.set(target, client);
    return client;
  };
};

/** Returns a health check. An unreachable Vault gives undefined. */
export const vaultHealth = (caller: Caller, log: { readonly debug: (facts: object, message: string) => void }) => {
  const clientOf = vaultClients(caller);
  return async (target: string, declared: SignedDeclaration, signal: AbortSignal): Promise<VaultHealth | undefined> => {
    try {
      const reply = await clientOf(target).health(declared, { timeoutMs: 5_000, signal });
      const { ready, reason, message, publicKey, noiseKeyCommitment } = reply;
      return {
        ready,
        reason,
        message,
        publicKey,
        noiseKeyCommitment,
        journal: { sequence: reply.journalSequence, head: reply.journalHead },
        localAttributes: localAttributesOf(reply.localAttributes),
        charges: reply.charges.length > 0 ? OwnCharges.parse(decodeCanonical(reply.charges)) : undefined,
        lastBackupTime: reply.lastBackupTime?.slice(0, 32),
        lastRestore: reply.lastRestore ? RestoreOutcome.parse(JSON.parse(reply.lastRestore)) : undefined,
        sources: reply.sources ? SourcesReport.parse(JSON.parse(reply.sources)) : undefined,
        specDigest: reply.specDigest,
        specProblem: reply.specProblem,
        wrappingKeyId: reply.wrappingKeyId,
        hasRoomInBand: reply.hasRoomInBand,
        suspended: reply.suspended,
        tables: reply.tables ? TablesReport.parse(JSON.parse(reply.tables)) : undefined,
        payouts: reply.payouts ? PayoutsReport.parse(JSON.parse(reply.payouts)) : undefined,
        rules: reply.rules ? RulesReport.parse(JSON.parse(reply.rules)) : undefined,
      };
    } catch (cause) {
      log.debug({ target, cause: cause instanceof Error ? cause.message : String(cause) }, 'the Vault does not answer');
      return undefined;
    }
  };
};
