// Laravel's plugin for Vite has the same settings, but needs a newer Laravel than Debian's.
export default {
  publicDir: false,
  build: { outDir: 'public/build', manifest: 'manifest.json', rolldownOptions: { input: 'resources/app.css' } },
};
