// Loads the script with CodeMirror when a view first needs it.
import { useEffect, useState } from 'preact/hooks';
import { messageOf } from './api';

type Script = typeof import('./editor/editor.js');

let loaded: Script | undefined;

/** Has neither the script nor an error while it loads. */
export function useEditorScript(): { script?: Script | undefined; error?: string } {
  const [state, setState] = useState<{ script?: Script | undefined; error?: string }>({ script: loaded });
  useEffect(() => {
    if (!state.script) {
      import('./editor/editor.js').then(
        (script) => {
          loaded = script;
          setState({ script });
        },
        (failure) => setState({ error: messageOf(failure) }),
      );
    }
  }, []);
  return state;
}
