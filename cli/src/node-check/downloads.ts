/** Builds the `curl` commands that fetch a machine's collateral, for a site that can't reach its maker. */
import type { Attestation } from '@scs/protocol/attestation';
import { sourcesFor, urlOf } from '@scs/proto';

export const downloadsFor = (attestation: Attestation): readonly string[] =>
  sourcesFor(attestation).map(
    (source) => `curl -fsS -o ${source.file} '${urlOf(source)}'${source.signer ? ` -D ${source.file}.headers` : ''}`,
  );
