import { defineConfig } from 'vitest/config'

// The built files have fixed names, so a source change never adds or removes files in dist. The coordinator
// serves them with a content hash as the ETag, and browsers revalidate them on every load.
export default defineConfig({
  build: {
    outDir: 'dist',
    target: 'es2022',
    modulePreload: false,
    assetsInlineLimit: 0,
    license: { fileName: 'assets/licenses.md' },
    rolldownOptions: {
      output: {
        entryFileNames: 'assets/page.js',
        chunkFileNames: 'assets/[name].js',
        assetFileNames: 'assets/page.[ext]',
      },
    },
  },
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  // The default deadline of one second is too short for a browser on a busy machine.
  test: { expect: { poll: { timeout: 30_000 } } },
  // "COHORT_ADDR=http://HOST:PORT npm run dev" proxies API requests to that coordinator.
  server: {
    proxy: process.env.COHORT_ADDR ? { '^/(v1/|api/|live$|get-artifact)': process.env.COHORT_ADDR } : {},
  },
})
