/** Longer texts stay plain, because each token is an element. */
const highlightedLengthMax = 20_000;

/** The names of the groups are classes in style.css. */
const token = /(?<key>"(?:[^"\\]|\\.)*"(?=:))|(?<string>"(?:[^"\\]|\\.)*")|(?<literal>[\w.+-]+)/g;

/** An object of the API as indented JSON. */
export function JsonBlock({ label, value }: { label: string; value: unknown }) {
  const text = JSON.stringify(value, null, 2);
  return <pre class="document" tabindex={0} aria-label={label}>{text.length > highlightedLengthMax ? text : highlight(text)}</pre>;
}

function highlight(text: string) {
  const pieces = [];
  let end = 0;
  for (const match of text.matchAll(token)) {
    const kind = Object.keys(match.groups!).find((name) => match.groups![name] !== undefined)!;
    pieces.push(text.slice(end, match.index), <span class={`token-${kind}`}>{match[0]}</span>);
    end = match.index + match[0].length;
  }

  return [...pieces, text.slice(end)];
}
