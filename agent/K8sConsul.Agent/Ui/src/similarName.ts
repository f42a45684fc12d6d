/** Two edits cover a swap of two letters. */
const editsMax = 2;

/** The name that a mistyped one most likely stands for. In a short name, even one edit may be another word. */
export function similarName(typed: string, names: readonly string[]): string | undefined {
  let best: string | undefined;
  let fewest = Math.min(editsMax, Math.floor(typed.length / 3)) + 1;
  for (const name of names.filter(({ length }) => Math.abs(length - typed.length) <= editsMax)) {
    const edits = editDistance(typed.toLowerCase(), name.toLowerCase());
    if (edits < fewest) {
      best = name;
      fewest = edits;
    }
  }

  return best;
}

/** Levenshtein's, one row of the table at a time. */
function editDistance(a: string, b: string): number {
  let above = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let row = 0; row < a.length; row++) {
    const current = [row + 1];
    for (let column = 0; column < b.length; column++) {
      current.push(Math.min(above[column + 1]! + 1, current[column]! + 1, above[column]! + Number(a[row] !== b[column])));
    }

    above = current;
  }

  return above[b.length]!;
}
