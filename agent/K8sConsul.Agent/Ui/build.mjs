// Makes dist/, whose files the agent serves. They are committed.
import { build } from 'esbuild';
import { copyFile } from 'node:fs/promises';
import { basename } from 'node:path';

await build({
  entryPoints: [
    { in: 'src/first.ts', out: 'first' },
    { in: 'src/main.tsx', out: 'page' },
    { in: 'src/yaml.ts', out: 'yaml' },
    { in: 'src/editor/editor.ts', out: 'editor' },
    { in: 'src/style.css', out: 'page' },
  ],
  // These stay files of their own, which the page imports.
  plugins: [{
    name: 'separate',
    setup: (build) => build.onResolve({ filter: /\/(first|yaml|editor)\.js$/ }, ({ path }) => ({ path: `./${basename(path)}`, external: true })),
  }],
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
