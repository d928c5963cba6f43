/** Projects as they run on a single server. Each has a page for visitors, and something that a password protects. */

const PASSWORDS = { htpasswd: 'staff:{PLAIN}sesame\n' };
const PROTECTED = 'location /admin/ { auth_basic staff; auth_basic_user_file /etc/htpasswd; alias /etc/nginx/; }';
const page = (text: string) => `server { listen 80; location / { return 200 "${text}"; } }`;

/** nginx ends HTTPS with certbot's certificate, and checks a password. */
export const FRONT = {
  ...PASSWORDS,
  'compose.yaml': `services:
  nginx:
    image: nginx:1.22
    restart: always
    ports: ["80:80", "443:443"]
    volumes:
      - ./nginx.conf:/etc/nginx/conf.d/default.conf:ro
      - ./htpasswd:/etc/htpasswd:ro
      - ./certbot/conf:/etc/letsencrypt:ro
    depends_on: [web]
  certbot:
    image: certbot/certbot
    volumes: ["./certbot/conf:/etc/letsencrypt"]
  web:
    image: nginx:1.22
    restart: always
    volumes: ["./web.conf:/etc/nginx/conf.d/default.conf:ro"]
`,
  'web.conf': page('front over $http_x_forwarded_proto'),
  'nginx.conf': `server { listen 80; server_name front.example.com; return 301 https://$host$request_uri; }
server {
  listen 443 ssl http2;
  server_name front.example.com;
  ssl_certificate /etc/letsencrypt/live/front.example.com/fullchain.pem;
  ssl_certificate_key /etc/letsencrypt/live/front.example.com/privkey.pem;
  include /etc/letsencrypt/options-ssl-nginx.conf;
  ssl_dhparam /etc/letsencrypt/ssl-dhparams.pem;
  ${PROTECTED}
  location / { proxy_pass http://web; proxy_set_header X-Forwarded-Proto $scheme; }
}
`,
};

/** A Traefik of another project reaches both services through an external network, and guards one of them. */
export const ROUTED = {
  'compose.yaml': `services:
  web:
    image: nginx:1.22
    restart: always
    volumes: ["./web.conf:/etc/nginx/conf.d/default.conf:ro"]
    networks: [proxy]
    labels:
      - traefik.http.routers.web.rule=Host(\`routed.example.com\`)
      - traefik.http.services.web.loadbalancer.server.port=80
  reports:
    image: nginx:1.22
    restart: always
    volumes: ["./reports.conf:/etc/nginx/conf.d/default.conf:ro"]
    networks: [proxy]
    labels:
      - traefik.http.routers.reports.rule=Host(\`reports.example.com\`)
      - traefik.http.routers.reports.middlewares=staff
      - traefik.http.middlewares.staff.basicauth.users=staff:sesame
      - traefik.http.services.reports.loadbalancer.server.port=80
networks:
  proxy:
    external: true
`,
  'web.conf': page('routed'),
  'reports.conf': page('secret reports'),
};

/** The uploads and the database lie in folders of the server. */
export const FILES = {
  ...PASSWORDS,
  'compose.yaml': `services:
  web:
    image: nginx:1.22
    restart: always
    ports: ["\${PORT:-8083}:80"]
    volumes:
      - ./web.conf:/etc/nginx/conf.d/default.conf:ro
      - ./htpasswd:/etc/htpasswd:ro
      - /srv/files/uploads:/www/uploads
  db:
    image: postgres:15
    restart: always
    environment: { POSTGRES_PASSWORD: sesame }
    volumes: ["/srv/files/db:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 2s, start_period: 1m }
`,
  'web.conf': `server { listen 80; root /www; ${PROTECTED} location = / { return 200 "files"; } }`,
};

/** Caddy gets its own certificate, and checks a password. @param options Caddy's global options */
export const withCaddy = (options: string) => ({
  'compose.yaml': `services:
  caddy:
    image: caddy:2
    restart: always
    ports: ["80:80", "443:443", "443:443/udp"]
    volumes: ["./caddy:/etc/caddy:ro", "certificates:/data"]
  web:
    image: caddy:2
    restart: always
    command: ["caddy", "respond", "--listen", ":8080", "--body", "shop"]
volumes:
  certificates:
`,
  'caddy/Caddyfile': `${options}
shop.example.com {
	basic_auth /admin/* {
		staff $2a$04$abcdefghijklmnopqrstuu5s2v8.iXieOjg/.AySBTTZIIVFJeBui
	}
	respond /client {remote_host}
	reverse_proxy web:8080
}
`,
});
