import { render } from 'preact';
import { App } from './App';
import { begun } from './first.js';
import { applyStoredTheme } from './parts/ThemeSwitch';
import { completeLogin } from './singleSignOn';

/** To draw the page once, with its data, takes less time than to draw it without and then again. */
const patienceMs = 60;

// The browser would resolve the icon's relative URL again for each view.
const icon = document.querySelector<HTMLLinkElement>('link[rel=icon]')!;
icon.setAttribute('href', icon.href);

applyStoredTheme();
const loginError = await completeLogin();
await Promise.race([begun, new Promise((resolve) => setTimeout(resolve, patienceMs))]);
render(<App loginError={loginError} />, document.getElementById('page')!);
