import { useEffect, useState } from 'preact/hooks';
import { onWrite } from '../api';

/** What the server said about the last write, such as a rule of a policy that has no effect. It stays when a form leads to another view. */
export function WriteWarnings() {
  const [warnings, setWarnings] = useState<string[]>([]);
  useEffect(() => onWrite(setWarnings), []);
  useEffect(() => {
    if (warnings.length > 0) {
      scrollTo(0, 0);
    }
  }, [warnings]);
  return warnings.length === 0 ? null : (
    <div class="notice warning" role="alert">
      <p><b>The change was accepted with a warning.</b></p>
      {warnings.map((warning) => <p>{warning}</p>)}
      <button type="button" onClick={() => setWarnings([])}>Dismiss</button>
    </div>
  );
}
