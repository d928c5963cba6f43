import assert from 'node:assert/strict';

const MOUNT =
  /the mount `(\S+)`, with `(\S+):` below the top-level `volumes`, .*?its data in (\S+) instead of ([\w/]+)/g;

/** Reads the advice to mount disks at other paths, and returns the edits that a person would make. */
export function readMountAdvice(text: string) {
  const edits = [...text.replaceAll(/\s+/g, ' ').matchAll(MOUNT)];
  assert.notEqual(edits.length, 0, text);
  return {
    mounts: [...new Set(edits.map(([, mount = '']) => mount))],
    volumes: Object.fromEntries(edits.map(([, , key = '']) => [key, {}])),
    /** Returns the path at which the program must look for a file from now on. */
    relocate: (file: string) => edits.reduce((path, [, , , to = '', from = '']) => path.replace(from, to), file),
  };
}
