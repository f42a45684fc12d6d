import type { ComponentChildren } from 'preact';
import { count } from '../model';

/** Names with their values. Those without a value are left out. */
export function Facts({ of }: { of: Record<string, ComponentChildren> }) {
  const known = Object.entries(of).filter(([, value]) => value !== undefined && value !== null && value !== '');
  return known.length === 0 ? null : (
    <dl class="facts">
      {known.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

interface TagsProps {
  tags: readonly string[] | null | undefined;
  /** For a row of a list. It also leaves out tags of the form key=value, which configure programs such as Traefik and would fill the row. */
  most?: number;
}

export function Tags({ tags, most }: TagsProps) {
  if (!tags || tags.length === 0) {
    return null;
  }

  const shown = most === undefined ? tags : tags.filter((tag) => !tag.includes('=')).slice(0, most);
  return (
    <span class="tags">
      {shown.map((tag) => <span key={tag} class="tag">{tag}</span>)}
      {tags.length > shown.length && <span class="muted">{shown.length > 0 ? `+${tags.length - shown.length}` : count(tags.length, 'tag')}</span>}
    </span>
  );
}
