# nginx ends at its start if it doesn't find the app, whose first check comes after 90 s.
services:
  nginx:
    image: nginx:1.22
    ports: ["8111:80"]
    volumes: [./nginx.conf:/etc/nginx/conf.d/default.conf:ro, ./logs:/var/log/nginx]
    depends_on: [app]
  app:
    image: nicolas/webdis:0.1
    command: webdis /etc/webdis.json
    volumes: [./webdis.json:/etc/webdis.json:ro, ./logs:/var/log/webdis]
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:7379/PING
      interval: 1m30s
      timeout: 10s
      retries: 3
    depends_on: [redis]
  redis:
    image: redis:7
    command: --appendonly yes --appendfsync always
    volumes: [data:/data]
volumes:
  data:
