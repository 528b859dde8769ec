import manifest from '../../../package.json' with { type: 'json' };

/** The plugin's release. */
export const VERSION = manifest.version;
