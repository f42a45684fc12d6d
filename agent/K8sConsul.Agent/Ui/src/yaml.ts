// A script of its own, because the parser is as large as the rest of the page, and only saving YAML needs it.
import { parseAllDocuments } from 'yaml';

/** The search for duplicate keys takes quadratic time. */
const uniqueKeysLengthMax = 50_000;

/** Why a text is no YAML; empty when it is. Unknown tags are allowed, and aliases are not expanded. */
export function yamlProblem(text: string): string {
  const [error] = parseAllDocuments(text, { uniqueKeys: text.length <= uniqueKeysLengthMax }).flatMap((document) => document.errors);

  // The other lines of the message quote the text.
  return error?.message.split(/:?\n/, 1)[0] ?? '';
}
