// Addresses of keys: /kv/folder/ lists, /kv/folder/create creates, and /kv/folder/key/edit and /kv/folder/key/history show a key.
import { to } from './router';

export type KeyAction = 'list' | 'edit' | 'history' | 'create';

export interface KeyPlace {
  action: KeyAction;
  /** Of "list" and "create" the folder, with its slash at the end. */
  key: string;
}

/** Browsers and servers take such parts out of a path, the API's too. */
export function hasAddress(key: string): boolean {
  return !key.replace(/\/$/, '').split('/').some((part) => part === '' || part === '.' || part === '..');
}

export function keyAddress(datacenter: string, action: KeyAction, key: string): string {
  const path = key.split('/');
  return action === 'list' ? to([datacenter, 'kv', ...path]) : to([datacenter, 'kv', ...(path.at(-1) === '' ? path.slice(0, -1) : path), action]);
}

export function keyPlaceOf(parts: readonly string[]): KeyPlace {
  const last = parts.at(-1);
  const action: KeyAction = last === 'edit' || last === 'create' || (last === 'history' && parts.length > 1) ? last : 'list';
  const key = (action === 'list' ? parts : parts.slice(0, -1)).join('/');
  return { action, key: action === 'edit' || action === 'history' || key === '' || key.endsWith('/') ? key : `${key}/` };
}

/** The folder that a key or folder is in. */
export function folderOf(key: string): string {
  return key.slice(0, key.replace(/\/$/, '').lastIndexOf('/') + 1);
}
