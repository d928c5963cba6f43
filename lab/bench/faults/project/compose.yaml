# The image has no Python, so the services use that of their machine.
name: shop

x-app: &app
  image: busybox:latest
  init: true
  entrypoint: [/usr/bin/python3, /app.py]
  volumes: [./app.py:/app.py:ro, /usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro]
x-check: &check
  test: wget -q -O /dev/null http://127.0.0.1:8080/
  interval: 10s
  start_period: 1m
# Both disks are on one machine, so that one fault hits the database and the slow starter.
x-disks: &disks
  constraints: [node.labels.zone==us-east-1a]

services:
  web:
    <<: *app
    command: serve 15
    environment: { VERSION: "${WEB_VERSION}" }
    ports: ["8001:8080"]
    healthcheck: *check
    deploy:
      replicas: 2
      placement: { preferences: [spread: node.labels.zone] }
      labels: { everswarm.host: web.example.com }

  slow:
    <<: *app
    command: serve 90
    ports: ["8002:8080"]
    volumes: [./app.py:/app.py:ro, /usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, pages:/pages]
    healthcheck: { <<: *check, start_period: 3m }
    deploy:
      placement: *disks
      labels: { everswarm.host: slow.example.com }

  api:
    <<: *app
    command: serve 40
    environment: { VERSION: "${API_VERSION}" }
    healthcheck: *check
    deploy:
      restart_policy: { condition: on-failure }

  worker:
    <<: *app
    command: work
    restart: always

  job:
    <<: *app
    command: job
    deploy:
      labels: { everswarm.schedule: "* * * * *" }

  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: unused, POSTGRES_HOST_AUTH_METHOD: trust }
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 10s }
    deploy:
      placement: *disks

volumes:
  data: { labels: { everswarm.size: 1G } }
  pages: { labels: { everswarm.size: 1G } }
