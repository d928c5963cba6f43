/** Everswarm's version, copied from package.json, which a Lambda function doesn't have. `npm run release` sets both. */
export const EVERSWARM_VERSION: string = '0.8.0';
