/** Builds the `curl` commands that fetch a machine's collateral, for a site that can't reach its maker. */
import type { Attestation } from '@scs/protocol/attestation';
import { sourcesFor, urlOf } from '@scs/proto';

/** `minimum` is the policy's `tdx.minimumEvaluation`. */
export const downloadsFor = (attestation: Attestation, minimum?: number): readonly string[] =>
  sourcesFor(attestation, minimum).map((source) => {
    const { file, path, fallback, signer } = source;
    const curl = (from: string): string =>
      `curl -fsS -o ${file} '${urlOf({ ...source, path: from })}'${signer ? ` -D ${file}.headers` : ''}`;
    return fallback === undefined ? curl(path) : `${curl(path)} || ${curl(fallback)}`;
  });
