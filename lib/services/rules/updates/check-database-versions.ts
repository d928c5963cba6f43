import { movingImage, movingNote } from '../../compose/moving-tags.ts';
import { imageOf } from '../../docker/service-spec.ts';
import type { ServiceRule } from '../rule.ts';
import { getsImage } from './check-processor.ts';

/** `docker compose up` keeps the image that it has. A deployment takes the one that the tag stands for today. */
export const checkVersions: ServiceRule = (service, { results, evidence }) => {
  const { name, entry, current } = service;
  const image = movingImage(name, entry, { results, volumes: evidence.images.get(name)?.volumes });
  if (image === undefined || !getsImage(service)) return {};
  // Each change of its sources gives a built image another digest.
  if (current === undefined || results.builds?.has(name)) return { notes: [movingNote(name, image, results)] };
  const found = `the database ${name} gets another image, and ${image} names no major version`;
  const risk = 'Another one can refuse the data, or convert it so that no rollback helps';
  const present = imageOf(current);
  const remedy = present.includes('@')
    ? `To keep the present image, write\nimage: ${present}`
    : 'Name the version that runs now in the tag';
  return { warnings: [`${found}. ${risk}. ${remedy}`] };
};
