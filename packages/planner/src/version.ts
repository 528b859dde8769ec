/**
 * Each Task names the planner that planned it. `verify` plans the text again only with the same
 * one, so every change of a plan or a presentation needs a new number (ADR 0093). Release 4's
 * planner is number 1.
 */
export const PLANNER_VERSION: number = 6;
