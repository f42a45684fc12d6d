// CodeMirror's document has lines, and no line endings. These are kept beside it, so that an edit changes no other byte.
import { invertedEffects, isolateHistory } from '@codemirror/commands';
import { MapMode, RangeSet, RangeValue, StateEffect, StateField, type EditorState, type Extension, type TransactionSpec } from '@codemirror/state';
import { firstLineEnding, lineEnding } from '../lineEndings';

/** Marks the line break after its position, and disappears with that. */
class Ending extends RangeValue {
  override startSide = 1;
  override endSide = 1;
  override mapMode = MapMode.TrackAfter;

  constructor(readonly text: string) {
    super();
  }
}

interface Endings {
  /** That of the first line. New lines get it too. */
  usual: string;
  others: RangeSet<Ending>;
}

const setEndings = StateEffect.define<Endings>();

const endings = StateField.define<Endings>({
  create: () => endingsOf(''),
  update: ({ usual, others }, { changes, effects }) =>
    // One undo can revert several edits. The last effect is then that of the earliest edit.
    effects.filter((effect) => effect.is(setEndings)).at(-1)?.value ?? { usual, others: others.map(changes) },
});

export function keepLineEndings(text: string): Extension {
  return [
    endings.init(() => endingsOf(text)),
    invertedEffects.of(({ docChanged, startState }) => (docChanged ? [setEndings.of(startState.field(endings))] : [])),
  ];
}

export function replaceText(state: EditorState, text: string): TransactionSpec {
  return {
    changes: { from: 0, to: state.doc.length, insert: text },
    effects: setEndings.of(endingsOf(text)),
    annotations: isolateHistory.of('full'),
  };
}

export function exactText(state: EditorState): string {
  const { usual, others } = state.field(endings);
  const parts: string[] = [];
  let from = 0;
  for (const other = others.iter(); other.value; other.next()) {
    parts.push(state.doc.sliceString(from, other.from, usual), other.value.text);
    from = other.from + 1;
  }

  return parts.join('') + state.doc.sliceString(from, state.doc.length, usual);
}

function endingsOf(text: string): Endings {
  const usual = firstLineEnding(text) ?? '\n';
  const others = [];

  // In the document, each line break takes one position.
  let surplus = 0;
  for (const { 0: ending, index } of text.matchAll(lineEnding)) {
    if (ending !== usual) {
      others.push(new Ending(ending).range(index - surplus));
    }

    surplus += ending.length - 1;
  }

  return { usual, others: RangeSet.of(others) };
}
