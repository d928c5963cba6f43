# The frontend has the URL, checks its host, and names the API only in its code. `reminders` must never run twice.
x-node: &node
  image: node:18
  restart: always
  expose: [3000]
  environment: { DATABASE_URL: "postgres://postgres:secret@db/postgres" }
  volumes: [./app:/app:ro]
  healthcheck:
    test: wget -q -O /dev/null http://127.0.0.1:3000/up
    interval: 10s
    start_period: 1m

services:
  frontend:
    <<: *node
    command: node /app/frontend.cjs
    ports: ["8113:3000"]
    depends_on: [api]
  api:
    <<: *node
    command: node /app/api.cjs
    depends_on: [db]
  reminders:
    <<: *node
    command: node /app/reminders.cjs
  db:
    image: postgres:15
    restart: always
    environment: { POSTGRES_PASSWORD: secret }
    volumes:
      - db:/var/lib/postgresql/data
      - ./seed.sql:/docker-entrypoint-initdb.d/seed.sql:ro
volumes:
  db:
