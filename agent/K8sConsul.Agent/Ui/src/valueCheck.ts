// Whether a key's value is valid in its format.
import { useMemo, useState } from 'preact/hooks';
import { messageOf } from './api';
import type { Format } from './formats';
import { jsonProblem } from './values';

export interface ValueCheck {
  /** Empty if there is none. */
  problem: string;
  /** Invalid JSON cannot be saved. */
  isRefused: boolean;
  /** Invalid YAML can be saved after a warning, because it may be a template. */
  hasWarned: boolean;
  /** False the first time that it finds a problem with this text. */
  confirm: () => Promise<boolean>;
}

export function useValueCheck(text: string, format: Format): ValueCheck {
  const [warning, setWarning] = useState<{ text: string; problem: string }>();
  const hasWarned = format === 'yaml' && warning?.text === text;
  const invalidJson = useMemo(() => (format === 'json' ? jsonProblem(text) : ''), [text, format]);
  const confirm = async () => {
    const problem = format === 'yaml' && !hasWarned ? await checkYaml(text) : '';
    if (problem) {
      setWarning({ text, problem });
    }

    return !problem;
  };
  const problem = hasWarned ? warning.problem : invalidJson && `Invalid JSON: ${invalidJson}`;
  return { problem, isRefused: invalidJson !== '', hasWarned, confirm };
}

async function checkYaml(text: string): Promise<string> {
  try {
    const problem = (await import('./yaml.js')).yamlProblem(text);
    return problem && `Invalid YAML: ${problem}`;
  } catch (failure) {
    return `The YAML could not be checked: ${messageOf(failure)}`;
  }
}
