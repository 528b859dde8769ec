import { markInvisible } from '@scs/planner/marks';

/**
 * Collapses white space and marks invisible characters. Another party wrote the text, so it may
 * neither begin a line nor steer a terminal.
 */
export const inOneLine = (text: string): string => markInvisible(text.replaceAll(/[ \t\r\n]+/g, ' '));
