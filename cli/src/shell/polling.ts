/** How often, and how long, a command looks at an object that it waits for. */
export const LOOK_MS = 250;
/** The number of polls before a progress line, and before the command gives up. */
export const POLL_LIMITS = { quiet: 8, most: 240 };
