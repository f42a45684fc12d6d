// CodeMirror, as a script of its own: it is larger than the rest of the page, and most views do not need it.
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { bracketMatching } from '@codemirror/language';
import { unifiedMergeView } from '@codemirror/merge';
import { search, searchKeymap } from '@codemirror/search';
import { Compartment, EditorSelection, EditorState, type Extension, type StateCommand } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers, placeholder } from '@codemirror/view';
import type { Format } from '../formats';
import { hasMixedLineEndings } from '../lineEndings';
import { exactText, keepLineEndings, replaceText } from './exactText';
import { languages } from './languages';
import { differenceTheme, editorTheme, theme } from './theme';

/** What may change while the editor is shown. */
export interface EditorContent {
  text: string;
  format: Format;
  /** Why the text is not valid in the format; empty if it is. */
  problem: string;
}

export interface EditorOptions extends EditorContent {
  label: string;
  placeholder: string;
  isReadOnly: boolean;
  onText: (text: string) => void;
}

export interface Editor {
  show: (content: EditorContent) => void;
  destroy: () => void;
}

/** After this time, the rest of a difference is computed roughly. The default limit would mark all lines between two edits of a long text. */
const differenceMsMax = 1000;

export function createEditor(host: HTMLElement, options: EditorOptions): Editor {
  const language = new Compartment();
  const validity = new Compartment();
  let shown: EditorContent = options;
  const view = mount(host, options.label, options.text, [
    editorTheme,
    keepLineEndings(options.text),
    history(),
    bracketMatching(),
    search({ top: true }),
    keymap.of([{ key: 'Enter', run: breakLine, shift: breakLine }, ...defaultKeymap, ...historyKeymap, ...searchKeymap]),
    EditorView.domEventHandlers({ beforeinput: typeOverSelection }),
    language.of(languages[options.format]),
    validity.of(validityOf(options.problem)),
    options.placeholder ? placeholder(options.placeholder) : [],
    EditorState.readOnly.of(options.isReadOnly),
    EditorView.updateListener.of(({ docChanged, state }) => {
      const text = docChanged ? exactText(state) : shown.text;
      if (text !== shown.text) {
        shown = { ...shown, text };
        options.onText(text);
      }
    }),
  ]);
  const show = (next: EditorContent) => {
    const former = shown;
    shown = next;
    if (next.text !== former.text) {
      view.dispatch(replaceText(view.state, next.text));
    }

    if (next.format !== former.format) {
      view.dispatch({ effects: language.reconfigure(languages[next.format]) });
    }

    if (next.problem !== former.problem) {
      view.dispatch({ effects: validity.reconfigure(validityOf(next.problem)) });
    }
  };
  return { show, destroy: () => view.destroy() };
}

/** Shows `after`, with the removed lines of `before` in their places. */
export function createDifference(host: HTMLElement, label: string, before: string, after: string, format: Format): { destroy: () => void } {
  // CodeMirror takes all line endings as equal, so it would hide a change of them.
  const display = hasMixedLineEndings(`${before} ${after}`) ? (text: string) => text.replaceAll('\r', '␍') : (text: string) => text;
  return mount(host, label, display(after), [
    differenceTheme,
    languages[format],
    EditorState.readOnly.of(true),
    EditorView.editable.of(false),
    unifiedMergeView({ original: display(before), mergeControls: false, collapseUnchanged: {}, diffConfig: { timeout: differenceMsMax } }),
  ]);
}

/**
 * In a document, CodeMirror adds its styles as a style element, which the content security policy forbids.
 * In a shadow root, it uses a constructed style sheet, which is allowed.
 */
function mount(host: HTMLElement, label: string, doc: string, extensions: Extension[]): EditorView {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
  const attributes = EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' });
  return new EditorView({
    root,
    parent: root,
    doc,
    extensions: [lineNumbers(), highlightSpecialChars(), EditorView.lineWrapping, attributes, extensions, theme],
  });
}

function validityOf(problem: string): Extension {
  return problem ? EditorView.contentAttributes.of({ 'aria-invalid': 'true', 'aria-description': problem }) : [];
}

/** Chromium would give text that is typed over coloured text an inline style, which the content security policy refuses. */
function typeOverSelection({ inputType, data, isComposing }: InputEvent, view: EditorView): boolean {
  if (inputType !== 'insertText' || data === null || isComposing || view.state.readOnly) {
    return false;
  }

  // The browser can report a new selection later than the input that replaces it.
  document.dispatchEvent(new Event('selectionchange'));
  if (view.state.selection.main.empty) {
    return false;
  }

  view.dispatch(view.state.replaceSelection(data), { scrollIntoView: true, userEvent: 'input.type' });
  return true;
}

/** Repeats the indentation of the line. CodeMirror's own commands also remove or rewrite the white space around the cursor. */
const breakLine: StateCommand = ({ state, dispatch }) => {
  if (state.readOnly) {
    return false;
  }

  const change = state.changeByRange(({ from, to }) => {
    const insert = `\n${/^[ \t]*/.exec(state.sliceDoc(state.doc.lineAt(from).from, from))![0]}`;
    return { changes: { from, to, insert }, range: EditorSelection.cursor(from + insert.length) };
  });
  dispatch(state.update(change, { scrollIntoView: true, userEvent: 'input' }));
  return true;
};
