/** Projects as they lie on a developer's computer. Git tracks `sources`, and ignores all other files. */

import { generateKeyPairSync } from 'node:crypto';

export type Files = Readonly<Record<string, string>>;

const pair = generateKeyPairSync('ec', { namedCurve: 'P-256' });
export const KEY = pair.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
export const PUBLIC_KEY = pair.publicKey.export({ type: 'spki', format: 'pem' }).toString();
export const CERTIFICATE = PUBLIC_KEY.replaceAll('PUBLIC KEY', 'CERTIFICATE');
export const SQLITE = 'SQLite format 3\0rows';
export const DUMP = '--\n-- PostgreSQL database dump\n--\nCOPY public.users (id) FROM stdin;\n1\n';
export const NPMRC = '//npm.example.com/:_authToken=made-up-4711\n';
export const HEX = '5f0c1d9a7be24c3681aa90d4e7f3b216';

interface Layout {
  readonly sources: Files;
  /** The ignored files that an image may have. */
  readonly harmless: Files;
  readonly secrets: Files;
}

export const LAYOUTS: Readonly<Record<string, Layout>> = {
  Rails: {
    sources: {
      Gemfile: '',
      'config/credentials.yml.enc': 'bWFkZS11cA==--bWFkZS11cA==',
      'config/database.yml': 'production:\n  password: <%= ENV["DB_PASSWORD"] %>',
      'config/environments/production.rb': '# config.secret_key_base = "made-up-4711"',
      'config/locales/de.yml': 'de:\n  password: Passwort',
      'db/structure.sql': '-- PostgreSQL database dump\nINSERT INTO "schema_migrations" VALUES (1);',
    },
    harmless: {
      'vendor/bundle/ruby/3.4.0/gems/puma-6/examples/puma_keypair.pem': KEY,
      'tmp/local_secret.txt': HEX,
      'tmp/cache/bootsnap/ab/cdef': KEY,
      'log/development.log': 'password=made-up-4711',
      'public/assets/.manifest.json': '{ "password.js": "password-4711.js" }',
    },
    secrets: {
      '.bundle/config': 'BUNDLE_GEMS__CONTRIBSYS__COM: "ann:made-up"',
      'config/credentials/production.key': HEX,
      'config/master.key': HEX,
      'latest.dump': 'PGDMP',
      'storage/development.sqlite3': SQLITE,
    },
  },
  Laravel: {
    sources: {
      'composer.json': '{}',
      'config/database.php': "<?php return ['password' => env('DB_PASSWORD', '')];",
      'database/schema/mysql-schema.sql': 'INSERT INTO `migrations` VALUES (1);',
      'lang/en/auth.php': "<?php return ['password' => 'The password is incorrect.'];",
    },
    harmless: {
      'vendor/league/oauth2-server/tests/Stubs/private.key': KEY,
      'bootstrap/cache/packages.php': '<?php return [];',
      'storage/oauth-public.key': PUBLIC_KEY,
      'public/build/assets/config-4711.js': 'const a = { token: "made-up-4711" }',
    },
    secrets: {
      'auth.json': '{ "http-basic": { "nova.laravel.com": { "username": "ann", "password": "made-up" } } }',
      'bootstrap/cache/config.php': "<?php return array ('password' => 'made-up',);",
      'database/database.sqlite': SQLITE,
      'storage/oauth-private.key': KEY,
      'wp-config.php': "<?php define( 'DB_PASSWORD', 'made-up' );",
    },
  },
  'Next.js': {
    sources: { 'package.json': '{}', 'next.config.ts': 'export default { token: process.env.AUTH_TOKEN }' },
    harmless: {
      'node_modules/ssh2/test/fixtures/id_rsa': KEY,
      'packages/ui/node_modules/a/test.sqlite': SQLITE,
      '.next/prerender-manifest.json': '{ "previewModeSigningKey": "made-up-4711" }',
      'dist/search.db': SQLITE,
      '.yarnrc.yml': `npmAuthToken: "\${NPM_TOKEN}"`,
      'packages/ui/.npmrc': `always-auth=true\n//npm.example.com/:_authToken=\${NPM_TOKEN}`,
      '.vercel/project.json': '{ "projectId": "prj_4711" }',
      'local.env': 'NEXT_PUBLIC_API_KEY=made-up-4711',
      'public/Thumbs.db': 'pictures',
      'certificates/ca.pem': CERTIFICATE,
    },
    secrets: {
      '.npmrc': NPMRC,
      'certificates/localhost-key.pem': KEY,
      'firebase-admin.json': JSON.stringify({ type: 'service_account', private_key: KEY }),
      'prisma/dev.db': SQLITE,
    },
  },
  Django: {
    sources: {
      'shop/settings.py': "SECRET_KEY = 'made-up-4711'",
      'shop/migrations/0002_backup_codes.sql': 'INSERT INTO codes VALUES (1);',
      'seed.sql': 'INSERT INTO countries VALUES (1);',
    },
    harmless: {
      '.venv/lib/python3.14/site-packages/tornado/test/test.key': KEY,
      'env/lib/python3.14/site-packages/future/keycert.pem': KEY,
      'libs/tornado-6.dist-info/RECORD': '',
      'libs/tornado/test/test.key': KEY,
      '.mypy_cache/3.14/cache.db': SQLITE,
      '.coverage': SQLITE,
      'staticfiles/admin/config.js': 'token = "made-up-4711"',
      'GeoLite2-City.mmdb': 'places',
    },
    secrets: {
      'backups/2026-01-01.sql.gz': 'packed',
      'client_secret_4711.json': '{ "web": { "client_secret": "made-up-4711" } }',
      'db.sqlite3': SQLITE,
      'production.sql': DUMP,
      'shop/local_settings.py': "DATABASES = { 'default': { 'PASSWORD': 'made-up' } }",
    },
  },
  Go: {
    sources: { 'go.mod': '', 'build/package/run.sh': '', 'config.example.yaml': 'password: made-up' },
    harmless: {
      'vendor/google.golang.org/grpc/testdata/server1.key': KEY,
      '.go/pkg/mod/golang.org/x/crypto@v0.40.0/ssh/testdata/id_rsa': KEY,
      'deploy/id_ed25519.pub': 'ssh-ed25519 AAAA',
      'deploy/.terraform/providers/a/test.pem': KEY,
      'config.dev.yaml': `port: 80\npassword: \${DB_PASSWORD}`,
    },
    secrets: {
      '.aws/credentials': '[default]\naws_secret_access_key = made-up-4711',
      '.netrc': 'machine example.com login ann password made-up',
      'build/signing.pem': KEY,
      'config.yaml': 'database: postgres://shop:made-up@db/shop',
      'deploy/id_ed25519': KEY,
      'deploy/terraform.tfstate': '{}',
      'secrets/db': 'made-up-4711\n',
    },
  },
  '.NET': {
    sources: { 'Shop/Shop.csproj': '', 'Shop/appsettings.json': '{ "Db": "Host=db;Password=made-up" }' },
    harmless: {
      'Shop/bin/Debug/net10.0/appsettings.json': '{ "Db": "Host=db;Password=made-up" }',
      'Shop/obj/test.pfx': 'keys',
      '.vs/slnx.sqlite': SQLITE,
      'truststore.jks': 'certificates',
      'ca.crt': CERTIFICATE,
    },
    secrets: {
      'NuGet.Config': '<add key="ClearTextPassword" value="made-up" />',
      'Shop/appsettings.Production.json': '\uFEFF{ "Db": "Host=db;Password=made-up" }\r\n',
      'Shop/https.pfx': 'keys',
    },
  },
};
