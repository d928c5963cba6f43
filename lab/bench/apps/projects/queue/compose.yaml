# The database and the app run on different machines, so that each can lose its power while the other keeps running.
x-app: &app
  image: node:18
  restart: always
  init: true
  environment: { DATABASE_URL: "postgres://postgres:secret@db/postgres" }
  volumes: [./app:/app:ro]
  depends_on:
    db: { condition: service_healthy }
  deploy: { placement: { constraints: [node.role==manager] } }

services:
  web:
    <<: *app
    command: node /app/web.cjs
    ports: ["8114:3000"]
  worker:
    <<: *app
    command: node /app/worker.cjs
  db:
    image: postgres:15
    restart: always
    environment: { POSTGRES_PASSWORD: secret }
    volumes:
      - db:/var/lib/postgresql/data
      - ./seed.sql:/docker-entrypoint-initdb.d/seed.sql:ro
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 5s
      start_period: 2m
    deploy: { placement: { constraints: [node.role==worker] } }
volumes:
  db:
