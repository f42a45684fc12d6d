import { firstLineEnding } from './lineEndings';

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g;

/** Deeper levels are not indented further, so that the result grows linearly with the input. */
const depthMax = 40;

/**
 * Indents valid JSON by changing only the white space between tokens. Parsing and printing it would round numbers, rewrite escapes,
 * reorder numeric keys and drop duplicate ones.
 */
export function indentJson(text: string): string {
  const ending = firstLineEnding(text) ?? '\n';
  const newLine = (level: number) => ending + '  '.repeat(Math.min(level, depthMax));
  let depth = 0;
  const parts = (text.match(token) ?? []).map((part) => {
    switch (part) {
      case '{':
      case '[':
        return part + newLine(++depth);
      case '}':
      case ']':
        return newLine(--depth) + part;
      case ',':
        return part + newLine(depth);
      case ':':
        return ': ';
      default:
        return part.startsWith('"') ? part : part.replace(/\s/g, '');
    }
  });
  return parts.join('') + text.slice(text.trimEnd().length);
}
