// The rules of style.css do not reach into a shadow root, but its variables do. They follow the light or dark theme.
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorView } from '@codemirror/view';
import { tags } from '@lezer/highlight';

export const theme = [
  EditorView.theme({
    '&': { maxHeight: '60vh', color: 'var(--text)', background: 'var(--surface)', fontSize: '0.875rem', fontWeight: '400' },
    '&.cm-focused': { outline: 'none' },
    '.cm-scroller': { overflow: 'auto', fontFamily: 'var(--monospace)', lineHeight: '1.5' },
    '.cm-content': { caretColor: 'var(--text)' },
    '.cm-gutters': { color: 'var(--muted)', background: 'var(--ground)', borderColor: 'var(--line)' },
    '.cm-specialChar': { color: 'var(--bad)' },
  }),
  syntaxHighlighting(HighlightStyle.define([
    { tag: tags.propertyName, color: 'var(--accent)' },
    { tag: tags.string, color: 'var(--good)' },
    { tag: [tags.number, tags.bool, tags.null], color: 'var(--warning)' },
    { tag: tags.comment, color: 'var(--muted)' },
  ])),
];

export const editorTheme = EditorView.theme({
  '.cm-content, .cm-gutter': { minHeight: '16rem' },
  '.cm-placeholder': { color: 'var(--muted)' },
  '.cm-panels': { color: 'var(--text)', background: 'var(--raised)', borderColor: 'var(--line)' },
  '.cm-button, .cm-textfield': { color: 'var(--text)', background: 'var(--surface)', fontSize: 'inherit' },
  '.cm-searchMatch': { background: 'var(--warning-ground)' },
  '.cm-searchMatch-selected': { outline: '1px solid var(--warning)' },
});

export const differenceTheme = EditorView.theme({
  '&.cm-merge-b .cm-changedLine': { background: 'var(--good-ground)' },
  '&.cm-merge-b .cm-changedText': { background: 'none', boxShadow: '0 2px var(--good)' },
  '.cm-deletedChunk': { background: 'var(--bad-ground)' },
  '&.cm-merge-b .cm-deletedChunk .cm-deletedText': { background: 'none', textDecoration: 'line-through var(--bad)' },
  '.cm-collapsedLines': { color: 'var(--muted)', background: 'var(--ground)', '&::before, &::after': { content: 'none' } },

  // Colour alone would not tell everybody which lines are added.
  '.cm-changeGutter': { width: '1.5ch', textAlign: 'center' },
  '&.cm-merge-b .cm-changedLineGutter': { background: 'var(--good-ground)', '&::before': { content: '"+"' } },
  '&.cm-merge-b .cm-deletedLineGutter': { background: 'var(--bad-ground)', '&::before': { content: '"−"' } },
});
