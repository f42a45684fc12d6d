// The order of names in all lists.

/** Numbers count by their value, so that node-2 comes before node-10. A language's rules are slower, and names do not follow them anyway. */
export function compareNames(a: string, b: string): number {
  let inA = 0;
  let inB = 0;
  while (inA < a.length && inB < b.length) {
    let order: number;
    if (isDigit(a, inA) && isDigit(b, inB)) {
      const digitsA = digitsAt(a, inA);
      const digitsB = digitsAt(b, inB);
      order = compareNumbers(digitsA, digitsB);
      inA += digitsA.length;
      inB += digitsB.length;
    } else {
      order = a.charCodeAt(inA++) - b.charCodeAt(inB++);
    }

    if (order !== 0) {
      return order;
    }
  }

  // Names that differ only in leading zeros still need a fixed order.
  return (a.length - inA) - (b.length - inB) || compareCodes(a, b);
}

export function sortedByName<T>(items: readonly T[], nameOf: (item: T) => string): T[] {
  return [...items].sort((a, b) => compareNames(nameOf(a), nameOf(b)));
}

function isDigit(text: string, at: number): boolean {
  const code = text.charCodeAt(at);
  return code >= 0x30 && code <= 0x39;
}

function digitsAt(text: string, start: number): string {
  let end = start;
  while (end < text.length && isDigit(text, end)) {
    end++;
  }

  return text.slice(start, end);
}

/** Compares them as text, because a number in a name may have more digits than a JavaScript number holds. */
function compareNumbers(a: string, b: string): number {
  return compareCodes(a.padStart(b.length, '0'), b.padStart(a.length, '0'));
}

function compareCodes(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
