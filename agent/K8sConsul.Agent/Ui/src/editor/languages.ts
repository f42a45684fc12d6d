import { jsonLanguage } from '@codemirror/lang-json';
import { yamlLanguage } from '@codemirror/lang-yaml';
import { StreamLanguage } from '@codemirror/language';
import type { Extension } from '@codemirror/state';
import type { Format } from '../formats';

/** CodeMirror has no grammar for HCL. These patterns are enough for colours. */
const hclTokens: [style: string | null, pattern: RegExp][] = [
  ['comment', /^(?:#|\/\/).*/],
  ['string', /^"(?:[^"\\]|\\.)*"?/],
  ['number', /^(?:-?\d+(?:\.\d+)?|true|false|null)(?![\w.-])/],
  ['propertyName', /^[A-Za-z_][\w-]*(?=[ \t]*[={"])/],
  [null, /^(?:[\w-]+|\s+|[^])/],
];

const hclLanguage = StreamLanguage.define({
  startState: () => ({ isInComment: false }),
  token(line, state) {
    if (state.isInComment || line.match('/*')) {
      state.isInComment = !line.match(/^.*?\*\//);
      if (state.isInComment) {
        line.skipToEnd();
      }

      return 'comment';
    }

    return hclTokens.find(([, pattern]) => line.match(pattern))![0];
  },
});

export const languages: Record<Format, Extension> = { text: [], json: jsonLanguage, yaml: yamlLanguage, hcl: hclLanguage };
