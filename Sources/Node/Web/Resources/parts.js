// Pages of further parts of the program: none. A part that has some brings a file of this name.
export const pages = {};

/** Called once, when the first page is there. */
export function begin() {}
