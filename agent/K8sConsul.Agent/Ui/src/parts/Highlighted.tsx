// Colours for JSON, YAML and HCL. The text is only split into tokens, never parsed, so it is shown exactly as it is.
export type Syntax = 'json' | 'yaml' | 'hcl';

/** Longer texts stay plain, because each keystroke would colour all of the text again. */
export const highlightedLengthMax = 20_000;

const quoted = String.raw`"(?:[^"\\\n]|\\.)*"`;
const literal = String.raw`(?<![\w.-])(?:-?\d+(?:\.\d+)?|true|false|null)(?![\w.-])`;

/** The names of the groups are classes in style.css. */
const patterns: Record<Syntax, RegExp> = {
  json: tokens({ key: String.raw`${quoted}(?=\s*:)`, string: quoted, literal }),
  yaml: tokens({
    comment: String.raw`(?<!\S)#.*`,
    key: String.raw`(?:${quoted}|(?<![\w./-])[\w./-]+)(?=:(?:\s|$))`,
    string: String.raw`${quoted}|(?<!\w)'[^'\n]*'`,
    literal,
  }),
  hcl: tokens({
    comment: String.raw`#.*|//.*|/\*[^]*?\*/`,
    key: String.raw`(?<![\w-])[A-Za-z_][\w-]*(?=[ \t]*[={"])`,
    string: quoted,
    literal,
  }),
};

export function Highlighted({ text, syntax }: { text: string; syntax: Syntax }) {
  if (text.length > highlightedLengthMax) {
    return <>{text}</>;
  }

  const pieces = [];
  let end = 0;
  for (const match of text.matchAll(patterns[syntax])) {
    const kind = Object.keys(match.groups!).find((name) => match.groups![name] !== undefined)!;
    pieces.push(text.slice(end, match.index), <span class={`token-${kind}`}>{match[0]}</span>);
    end = match.index + match[0].length;
  }

  return <>{pieces}{text.slice(end)}</>;
}

/** An object of the API as indented JSON. */
export function JsonBlock({ label, value }: { label: string; value: unknown }) {
  return <pre class="document" tabindex={0} aria-label={label}><Highlighted text={JSON.stringify(value, null, 2)} syntax="json" /></pre>;
}

function tokens(kinds: Record<string, string>): RegExp {
  return new RegExp(Object.entries(kinds).map(([kind, pattern]) => `(?<${kind}>${pattern})`).join('|'), 'g');
}
