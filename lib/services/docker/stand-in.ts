import { withoutDigest } from './spec-parts.ts';

/** The tag of an image in a plan that is made before the build. No build has this tag, because each has a `_`. */
export const NOT_BUILT = 'not-built-yet';

export function isNotBuilt(image: string): boolean {
  return image.endsWith(`:${NOT_BUILT}`);
}

/** Whether `deploy` builds this image. @param service its full name */
export function isBuiltFor(image: string, service: string): boolean {
  return isNotBuilt(image) || withoutDigest(image).endsWith(`:${service}`);
}
