import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { IGNORED, type Laptop, onLaptop, TRACKED } from './laptop.ts';

const DOCKERFILE = 'FROM php:8.2-fpm\nWORKDIR /var/www\nCOPY . .\nRUN npm run build\n';
const LARAVEL = {
  Dockerfile: { ...TRACKED, content: DOCKERFILE },
  'public/index.php': TRACKED,
  'storage/app/public/.gitignore': TRACKED,
  'docker/site.conf': TRACKED,
};

/** Translates nginx beside `app`. Each argument has the fields of one service, in YAML's flow style. */
function translate(nginx: string, app = 'build: ., volumes: [.:/var/www]', files: Laptop['files'] = {}, end = '') {
  return onLaptop(`services:\n  nginx: { ${nginx} }\n  app: { ${app} }\n${end}`, { files: { ...LARAVEL, ...files } });
}
const nginxWith = (mounts: string) => `image: "nginx:1.27", volumes: [${mounts}]`;
const find = (pattern: RegExp, text: string) => pattern.exec(text)?.[1] ?? assert.fail(`${pattern} in: ${text}`);

describe('a folder that a web server shares with an application', () => {
  for (const [mount, copied] of [
    ['.:/var/www', '/var/www /var/www'],
    ['./public:/var/www/public:ro', '/var/www/public /var/www/public'],
    ['./public:/usr/share/nginx/html', '/var/www/public /usr/share/nginx/html'],
  ] as const) {
    it(`gets one warning for ${mount}, whose lines give both services the same files`, async () => {
      const { warnings, notes } = await translate(nginxWith(mount));
      assert.equal(warnings.split('\n').filter((line) => !line.startsWith(' ')).length, 1);
      assert.match(warnings, /^nginx doesn't share .* with app .* 404 .* built CSS and uploads/);
      assert.doesNotMatch(notes.join(), /new files/);

      const stage = find(/^( +FROM .*\n.*)/m, warnings);
      assert.match(stage, new RegExp(`FROM nginx:1.27 AS .*\n +COPY --from=app ${copied}$`));
      const content = DOCKERFILE.replace('\n', ` ${find(/`(AS \w+)`/, warnings)}\n`) + stage;
      const uploads = find(/`(uploads:\/.*?)`/, warnings);
      const cured = await translate(
        `${find(/`(build: .*?)`/, warnings)}, volumes: [${uploads}]`,
        `build: { context: ., ${find(/`(target: \w+)`/, warnings)} }, volumes: [.:/var/www, ${uploads}]`,
        { Dockerfile: { content } },
        'volumes: { uploads: }',
      );
      const shared = ['uploads:/var/www/storage/app/public'];
      const { nginx, app } = cured.file.services;
      assert.deepEqual([cured.warnings, cured.problems, nginx.volumes, app.volumes], ['', [], shared, shared]);
    });
  }

  it('is only about built files if the uploads are shared, and only about uploads if both are built', async () => {
    const uploads = 'up:/var/www/storage/app/public';
    const withVolume = await translate(
      nginxWith(`.:/var/www, ${uploads}`),
      `build: ., volumes: [.:/var/www, ${uploads}]`,
    );
    assert.match(withVolume.warnings, /such as built CSS \(/);
    const built = await translate('build: { dockerfile: web }, volumes: [.:/var/www]', undefined, {
      web: { content: 'FROM nginx\nCOPY . /var/www' },
    });
    assert.match(built.warnings, /such as uploads \(.*\n.*`uploads:\/var\/www\/storage\/app\/public` to nginx, app\.$/);
  });

  it('is about uploads, and says that a crash loses them, if both get a copy', async () => {
    const { warnings, notes } = await translate(nginxWith('.:/var/www'), 'image: php, volumes: [.:/app]');
    assert.match(
      warnings,
      /such as uploads .*\n.*a crash would lose.*`uploads:\/app\/.* to app, and `uploads:\/var\/www/,
    );
    assert.deepEqual(notes, []);
  });

  it('names the volume that the application has already, because a new volume would hide its data', async () => {
    for (const [served, volume] of [
      ['.:/var/www', './storage:/var/www/storage'],
      ['./public:/var/www/public', 'store:/var/www/storage'],
    ] as const) {
      const app = `build: ., volumes: [.:/var/www, ${volume}]`;
      assert.equal(find(/add the mount `(.*)` to nginx/, (await translate(nginxWith(served), app)).warnings), volume);
      assert.doesNotMatch((await translate(nginxWith(`${served}, ${volume}`), app)).warnings, /uploads/);
    }
  });

  it('names the missing mount if the application must fill the whole folder', async () => {
    for (const nginx of [nginxWith('./static:/static'), nginxWith('./static:/static:ro')]) {
      const mount = find(/change no build\. Instead, add the mount `(.*)` to app/, (await translate(nginx)).warnings);
      const { warnings, kind } = await translate(nginx, `build: ., volumes: [.:/var/www, ${mount}]`);
      assert.deepEqual([warnings, kind], ['', 'volume']);
    }
  });

  it('gets no warning for a theme inside a volume that both mount, and no advice to mount that volume', async () => {
    const theme = './theme:/var/www/html/wp-content/themes/mine';
    const rest = [`image: wordpress, volumes: [wp:/var/www/html, ${theme}]`, { 'theme/a.css': TRACKED }] as const;
    assert.equal((await translate(nginxWith(`wp:/var/www/html, ${theme}`), ...rest)).warnings, '');
    assert.match((await translate(nginxWith(theme), ...rest)).warnings, /declare `uploads:`/);
  });

  it("names the application's whole volume if the web server serves a subfolder of it", async () => {
    const files = { 'site/public/a.css': TRACKED, 'site/index.php': TRACKED };
    const rest = ['image: php, volumes: [./site:/app]', files, 'x-everswarm ./site: writable'] as const;
    const { warnings } = await translate(nginxWith('./site/public:/srv:ro'), ...rest);
    const cured = await translate(nginxWith(find(/give nginx `(.*)` .* serve \/app\/public/, warnings)), ...rest);
    assert.deepEqual([cured.warnings, cured.file.services.nginx.volumes[0].source], ['', 'folder.site']);
  });

  it('names the line that ends the warning for a subfolder with nothing but the files from Git', async () => {
    const nginx = nginxWith('./public:/var/www/public:ro');
    const line = find(/If nothing .* `(.*)`/, (await translate(nginx)).warnings);
    assert.equal((await translate(nginx, undefined, {}, line)).warnings, '');
  });

  it('gets no warning for a bundle that was built on this computer, or for the webroot of certbot', async () => {
    const nginx = nginxWith('./front/dist:/usr/share/nginx/html:ro');
    assert.equal((await translate(nginx, undefined, { 'front/dist/index.html': IGNORED })).warnings, '');
    assert.match((await translate(nginx)).warnings, /built CSS/);
    const certbot = await translate(nginxWith('./public:/www'), 'image: certbot/certbot, volumes: [./public:/www]');
    assert.doesNotMatch(certbot.warnings, /404/);
  });

  it('gets no warning for settings, a folder of its own, a shared volume or a database', async () => {
    const files = { 'landing/index.html': TRACKED, 'certs/a.pem': TRACKED };
    for (const [nginx, app] of [
      [nginxWith('./docker:/etc/nginx/conf.d, ./docker/site.conf:/site.conf'), undefined],
      [nginxWith('./landing:/usr/share/nginx/html'), undefined],
      [nginxWith('./media:/media:ro'), undefined],
      [nginxWith('./certs:/certs:ro'), 'image: a, volumes: [./certs:/certs:ro]'],
      [nginxWith('./public:/srv:ro'), 'image: a, volumes: [./public:/app:ro]'],
      [nginxWith('.:/var/www:ro'), 'image: a, volumes: [./db:/var/www/db]'],
    ] as const) {
      const { warnings, notes, problems } = await translate(nginx, app, files);
      assert.deepEqual([warnings, problems], ['', []], nginx);
      assert.doesNotMatch(notes.join(), /new files/, nginx);
    }
  });
});

describe("a web server's folder for uploads inside the mount of an application", () => {
  const files = { 'site/main.py': TRACKED, 'site/media/default.png': TRACKED, 'media/default.png': TRACKED };
  for (const [folder, app] of [
    ['./site/media', 'image: python, volumes: [./site:/app]'],
    ['./media', 'image: python, volumes: [.:/app]'],
    ['./media', 'build: ., volumes: [.:/app]'],
  ] as const) {
    it(`becomes a volume of both, although Git tracks a picture there: ${app}`, async () => {
      for (const mode of ['', ':ro']) {
        const nginx = nginxWith(`${folder}:/usr/share/nginx/html/media${mode}`);
        const compose = `services:\n  nginx: { ${nginx} }\n  app: { ${app} }`;
        const laptop = { files: { ...LARAVEL, ...files } };
        const { file, warnings, text, running } = await onLaptop(compose, laptop);
        const { source, target } = file.services.app.volumes.at(-1);
        assert.deepEqual([warnings, source, target], ['', file.services.nginx.volumes[0].source, '/app/media']);
        assert.match(source, /^folder\./);
        assert.equal((await onLaptop(compose, { ...laptop, running })).text, text);
      }
    });
  }

  it('stays a copy, with a warning, in a stack that runs with the copy', async () => {
    const nginx = nginxWith('./site/media:/media:ro');
    const compose = `services:\n  nginx: { ${nginx} }\n  app: { image: python, volumes: [./site:/app] }\n`;
    const before = await onLaptop(`${compose}x-everswarm ./site/media: files`, { files });
    const { text, warnings } = await onLaptop(compose, { files, running: before.running });
    assert.equal(text, before.text);
    assert.match(warnings, /^nginx doesn't share \.\/site\/media with app/);
  });
});

describe('a folder that other services share', () => {
  it('is named once in the note that its mount gets anyway', async () => {
    const inImage = await translate('image: a, volumes: [".:/srv:ro"]');
    assert.match(inImage.notes.join('\n') + inImage.warnings, /^app: the mount .* only in a named volume .*$/);
    const service = 'image: a, volumes: [./docker:/etc/shop]';
    const copied = await translate(service, service);
    assert.match(copied.notes.join('\n') + copied.warnings, /^.*other services don't see them.*writable.*$/);
  });
});
