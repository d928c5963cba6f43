export const RELEASE = 'release-1';
