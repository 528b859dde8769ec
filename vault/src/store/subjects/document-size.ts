/** A file of its own, so that the API's schemas and the page's types need nothing of the store. */
export const MAX_DOCUMENT_BYTES = 8 * 1024 ** 2;
