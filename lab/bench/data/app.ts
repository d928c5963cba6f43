import { SQLITE } from './images/images.ts';
import { RELEASE } from './steps.ts';

/** The files of a web application that `deploy` builds, without its Compose file. */
export const APP = {
  Dockerfile: `FROM ${SQLITE.name}\nWORKDIR /app\nCOPY . .\nCMD ["sh", "server.sh"]\n`,
  '.dockerignore': '.git\n.env\n',
  '.gitignore': '.env\ndata/\ninstance/\nmedia/\n',
  'server.sh': 'exec httpd -f -p 8000 -h /app\n',
  'version.txt': '1\n',
};

/** A Compose file with the application. More services can follow. */
export function appWith(...mounts: readonly string[]): string {
  return `services:
  web:
    build: .
    init: true
    restart: always
    environment: { ${RELEASE} }
    volumes: ${JSON.stringify(mounts)}
`;
}

export const UPLOADS = 10;
/** Scripts for the application's task. */
export const UPLOAD = `mkdir -p media; for n in $(seq ${UPLOADS}); do echo "photo $n" > media/$n.jpg; done`;

/** Prints how many uploads are whole. @param read the command that prints the upload `$n.jpg` */
export function countUploads(read: string): string {
  return `for n in $(seq ${UPLOADS}); do ${read} | grep -x "photo $n"; done | wc -l`;
}
