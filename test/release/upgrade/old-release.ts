/** The release that the trials upgrade. No other file of theirs names a release or a protocol version. */
export const OLD = { name: 'release 9', commit: 'a9ba7116', version: '0.9.0', protocol: 9 };
