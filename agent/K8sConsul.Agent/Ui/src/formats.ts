// The format of a value decides its colours, and how it is checked.
import { jsonProblem } from './values';

export type Format = 'text' | 'json' | 'yaml' | 'hcl';

export const formatTitles: Record<Format, string> = { text: 'Text', json: 'JSON', yaml: 'YAML', hcl: 'HCL' };

/** The first line that is neither empty nor a comment. */
const firstLine = /^[ \t\uFEFF]*([^\s#].*)/m;

/** The start of a document, a directive, an item of a list, or a key. Properties such as `a=b: c` are none of these. */
const yamlLine = /^(?:---|%YAML|-|(?:[\p{L}\p{N}_.$/-]+|"[^"]*"|'[^']*'):)(?:\s|$)/u;

/** Only valid JSON counts as JSON, because a value in that format cannot be saved with a mistake. */
export function formatOf(name: string, text: string): Format {
  if (/^\s*[{[]/.test(text) && jsonProblem(text) === '') {
    return 'json';
  }

  if (/\.(hcl|tf|nomad)$/i.test(name)) {
    return 'hcl';
  }

  return /\.ya?ml$/i.test(name) || yamlLine.test(firstLine.exec(text)?.[1] ?? '') ? 'yaml' : 'text';
}
