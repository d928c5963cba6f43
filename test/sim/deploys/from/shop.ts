export const COMPOSE = `name: shop
services:
  web:
    build: .
    restart: always
    environment: { KEY: "\${KEY}", URL: "db://app:\${PASSWORD:-none}@\${DB_HOST:-db}" }
    volumes: ["./conf:/conf:ro"]
  cache: { image: "nginx:1" }
`;

export const MIGRATION = `  migrate: { build: ., restart: "no", environment: { KEY: "\${KEY}" } }\n`;

const overrideOf = (stage: string) => `services:\n  web: { environment: { STAGE: ${stage} } }\n`;

/** A project with production, which is called shop, and staging. */
export const SHOP = {
  'compose.yaml': COMPOSE,
  'compose.prod.yaml': overrideOf('production'),
  'compose.staging.yaml': overrideOf('staging'),
  'cdk.json': JSON.stringify({
    context: {
      'everswarm:compose': { files: ['compose.yaml', 'compose.prod.yaml'] },
      'everswarm:stacks': { staging: { files: ['compose.yaml', 'compose.staging.yaml'], envFiles: ['.env.staging'] } },
    },
  }),
  Dockerfile: 'FROM scratch\nCOPY version src /app/\n',
  version: 'one',
  'src/main.py': '',
  'conf/site.conf': 'first',
  '.gitignore': '.env\n.env.staging\n*.pem\n*.secret\nconf/built.js\n',
  '.env': 'KEY=live-key-1\nPASSWORD=live-password-1\n',
  '.env.staging': 'KEY=test-key\nPASSWORD=test-password\n',
};
