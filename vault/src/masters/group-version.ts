/** Asks the masters for the version of the protocol that the group has stepped up to (rule X4). */
import { versionHas, type ProtocolFeature } from '@scs/protocol/core';
import { decodeRecord } from '@scs/protocol/log';
import type { MastersPort } from '@scs/proto';

const WAITING = { timeoutMs: 8_000 };

/** Throws MastersUnavailable. */
export const groupHas = async (masters: Pick<MastersPort, 'getLeaf'>, feature: ProtocolFeature): Promise<boolean> => {
  const meta = await masters.getLeaf('meta/', WAITING);
  return meta !== undefined && versionHas(decodeRecord('meta', meta.value).protocolVersion, feature);
};
