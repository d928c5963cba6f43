# Traefik finds its backend through Docker's socket, which knows only one machine.
services:
  traefik:
    image: traefik:v3
    restart: always
    command:
      - --providers.docker
      - --providers.docker.exposedbydefault=false
      - --entrypoints.web.address=:80
    ports: ["8110:80"]
    volumes: [/var/run/docker.sock:/var/run/docker.sock:ro]
  files:
    image: nginx:1.22
    restart: always
    volumes:
      - ./files.conf:/etc/nginx/conf.d/default.conf:ro
      - files:/usr/share/nginx/html
    labels:
      - traefik.enable=true
      - traefik.http.routers.files.rule=Host(`traefik.example.com`)
      - traefik.http.services.files.loadbalancer.server.port=80
volumes:
  files:
