/** The oldest major version of Node that runs the bundles. */
export const OLDEST_NODE = 26;
