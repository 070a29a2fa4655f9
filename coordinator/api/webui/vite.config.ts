import { defineConfig } from 'vitest/config'

// The built files have fixed names, so that a change of the sources changes no list of files. The
// coordinator sends them with the hash of their content, and browsers ask for news each time.
export default defineConfig({
  build: {
    outDir: 'dist',
    target: 'es2022',
    modulePreload: false,
    assetsInlineLimit: 0,
    license: { fileName: 'assets/licenses.md' },
    rollupOptions: {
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
  // "COHORT_ADDR=http://HOST:PORT npm run dev" shows the sources with the data of that coordinator.
  server: { proxy: process.env.COHORT_ADDR ? { '^/(v1/|api/|get-artifact)': process.env.COHORT_ADDR } : {} },
})
