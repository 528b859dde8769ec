/** The release that the trials upgrade. No other file of theirs names a release or a protocol version. */
export const OLD = { name: 'release 10', commit: '10a6ce59c', version: '0.10.0', protocol: 10 };
