/** The releases that the trials upgrade. No other file of theirs names a release or a protocol version. */
export interface OldRelease {
  readonly name: string;
  readonly commit: string;
}

export const OLD = { name: 'release 10', commit: '10a6ce59c', version: '0.10.0', protocol: 10 };

/** A group of this release upgrades with a pause. */
export const EARLIER: OldRelease = { name: 'release 9', commit: 'a9ba7116' };
