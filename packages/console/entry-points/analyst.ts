/** The analysts' console of a group. */
export { runConsole } from '../src/console.ts';
export type { GroupAccess } from '../src/group-access.ts';
