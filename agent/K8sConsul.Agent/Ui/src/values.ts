// Values of keys are bytes. The page edits those that are text.
export function decodeValue(base64: string | null): Uint8Array {
  return Uint8Array.from(atob(base64 ?? ''), (char) => char.charCodeAt(0));
}

/** Null when the bytes are not UTF-8 text. */
export function textOf(bytes: Uint8Array): string | null {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    return text.includes('\0') ? null : text;
  } catch {
    return null;
  }
}

/** Why a text is no JSON; empty when it is. */
export function jsonProblem(text: string): string {
  try {
    JSON.parse(text);
    return '';
  } catch (failure) {
    return failure instanceof Error ? failure.message : String(failure);
  }
}

/** Whether a value looks as if its owner wants it to stay JSON. */
export function isJsonDocument(text: string): boolean {
  return /^\s*[{[]/.test(text) && jsonProblem(text) === '';
}

export function hexDump(bytes: Uint8Array, most: number): string {
  const lines: string[] = [];
  for (let at = 0; at < Math.min(bytes.length, most); at += 16) {
    lines.push(Array.from(bytes.subarray(at, Math.min(at + 16, most)), (byte) => byte.toString(16).padStart(2, '0')).join(' '));
  }

  return lines.join('\n') + (bytes.length > most ? '\n…' : '');
}
