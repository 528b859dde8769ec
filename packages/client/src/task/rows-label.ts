import { GROUP } from '@scs/protocol/resources';

/** Names the rows that a Task's plan reads, so that a question lists only useful Tasks. */
export const ROWS_LABEL = `${GROUP}/rows`;
