/** Any real file has a few odd values. A refusal for those would teach owners to accept everything. */
export const FEW_ROWS = 5;
const FEW_SHARE = 0.01;

export const isMoreThanFew = (rows: number, total: number): boolean => rows > FEW_ROWS && rows > FEW_SHARE * total;
