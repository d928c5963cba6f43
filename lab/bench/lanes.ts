/** Rows mostly wait for Swarm. With more at once, two cores would slow them all down. */
const LANES = 4;

/** Plays a few rows at a time. @returns their results, in the order of the rows */
export async function inLanes<Row, Result>(
  rows: readonly Row[],
  play: (row: Row) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  const left = rows.entries();
  const lane = async (): Promise<void> => {
    for (const [at, row] of left) results[at] = await play(row);
  };
  await Promise.all(Array.from({ length: LANES }, lane));
  return results;
}
