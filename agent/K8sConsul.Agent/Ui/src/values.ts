// Values of keys are bytes. The page edits those that are text.
export function decodeValue(base64: string | null): Uint8Array<ArrayBuffer> {
  const characters = atob(base64 ?? '');
  const bytes = new Uint8Array(characters.length);
  for (let at = 0; at < bytes.length; at++) {
    bytes[at] = characters.charCodeAt(at);
  }

  return bytes;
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

/** For a difference: the value's text, or else all its bytes in hexadecimal. */
export function displayText(base64: string | null): string {
  const bytes = decodeValue(base64);
  return textOf(bytes) ?? `(not text)\n${hexDump(bytes, bytes.length)}`;
}

export function hexDump(bytes: Uint8Array, most: number): string {
  const lines: string[] = [];
  for (let at = 0; at < Math.min(bytes.length, most); at += 16) {
    lines.push(Array.from(bytes.subarray(at, Math.min(at + 16, most)), (byte) => byte.toString(16).padStart(2, '0')).join(' '));
  }

  return lines.join('\n') + (bytes.length > most ? '\n…' : '');
}
