/** The commands of the upgrade notes that move a signer's key and records into another namespace. */
import { repository } from '../../tools/release/artefact.ts';
import { commandsOf } from './seats-page.ts';

export const MOVE = 'Move a signer away from its answers';

/** They install this checkout's chart, with Helm's further `flags`. */
export const signersMove = (flags = ''): string =>
  commandsOf(MOVE, "the signer's administrator", 'docs/operate/upgrade-notes.md').replace(
    '$NEW/scs-signer-VERSION.tgz',
    `'${repository}/charts/scs-signer' ${flags}`,
  );
