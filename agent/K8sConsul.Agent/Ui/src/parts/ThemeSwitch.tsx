import { useState } from 'preact/hooks';

const storageKey = 'k8sconsul:theme';
const themes: Record<string, string> = { auto: 'System theme', light: 'Light theme', dark: 'Dark theme' };

export function applyStoredTheme(): void {
  document.documentElement.dataset['theme'] = storedTheme();
}

export function ThemeSwitch() {
  const [theme, setTheme] = useState(storedTheme);
  const choose = (name: string) => {
    localStorage.setItem(storageKey, name);
    applyStoredTheme();
    setTheme(name);
  };
  return (
    <select aria-label="Theme" value={theme} onChange={(event) => choose(event.currentTarget.value)}>
      {Object.entries(themes).map(([name, title]) => <option key={name} value={name}>{title}</option>)}
    </select>
  );
}

function storedTheme(): string {
  return localStorage.getItem(storageKey) ?? 'auto';
}
