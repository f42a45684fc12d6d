// A textarea reports every line ending as LF. These functions carry an edit over to the text as it is stored.
export const lineEnding = /\r\n|\r|\n/g;

export function toLineFeeds(text: string): string {
  return text.replace(lineEnding, '\n');
}

export function firstLineEnding(text: string): string | undefined {
  return text.match(lineEnding)?.[0];
}

export function hasMixedLineEndings(text: string): boolean {
  return new Set(text.match(lineEnding)).size > 1;
}

/** `edited` has LF only. Line endings before and after the changed range stay those of `stored`; those within it become `inserted`. */
export function restoreLineEndings(stored: string, edited: string, inserted: string): string {
  const shown = toLineFeeds(stored);
  const shortest = Math.min(shown.length, edited.length);
  let head = 0;
  while (head < shortest && shown[head] === edited[head]) {
    head++;
  }

  let tail = 0;
  while (head + tail < shortest && shown.at(-1 - tail) === edited.at(-1 - tail)) {
    tail++;
  }

  return stored.slice(0, storedOffset(stored, head))
    + edited.slice(head, edited.length - tail).replaceAll('\n', inserted)
    + stored.slice(storedOffset(stored, shown.length - tail));
}

function storedOffset(stored: string, shownOffset: number): number {
  let offset = 0;
  for (let shown = 0; shown < shownOffset; shown++) {
    offset += stored.startsWith('\r\n', offset) ? 2 : 1;
  }

  return offset;
}
