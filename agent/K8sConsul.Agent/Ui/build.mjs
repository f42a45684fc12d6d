// Makes dist/, whose files the agent serves. They are committed.
import { build } from 'esbuild';
import { copyFile } from 'node:fs/promises';

await build({
  entryPoints: [{ in: 'src/first.ts', out: 'first' }, { in: 'src/main.tsx', out: 'page' }, { in: 'src/style.css', out: 'page' }],
  // Stays a file of its own, which the others import.
  plugins: [{ name: 'first', setup: (build) => build.onResolve({ filter: /\/first\.js$/ }, () => ({ path: './first.js', external: true })) }],
  outdir: 'dist',
  bundle: true,
  minify: true,
  format: 'esm',
  target: 'es2022',
  jsx: 'automatic',
  jsxImportSource: 'preact',
  legalComments: 'none',
  charset: 'utf8',
});
for (const file of ['index.html', 'icon.svg', 'robots.txt']) {
  await copyFile(`src/${file}`, `dist/${file}`);
}
