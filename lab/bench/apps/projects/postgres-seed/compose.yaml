# The check succeeds during the seed too, while the server takes no connection from others. The migration tries once.
services:
  db:
    image: postgres:15
    restart: always
    environment: { POSTGRES_PASSWORD: secret }
    volumes:
      - pgdata:/var/lib/postgresql/data
      - ./seed.sql:/docker-entrypoint-initdb.d/seed.sql:ro
    healthcheck:
      test: [CMD-SHELL, pg_isready -U postgres]
      interval: 1m
  migrate:
    image: postgres:15
    command: psql -h db -U postgres -v ON_ERROR_STOP=1 -f /migrations/001.sql
    environment: { PGPASSWORD: secret }
    volumes: [./migrations:/migrations:ro]
    depends_on:
      db: { condition: service_healthy }
  api:
    image: node:18
    restart: always
    init: true
    command: node /app/server.cjs
    environment: { DATABASE_URL: "postgres://postgres:secret@db/postgres" }
    ports: ["8105:3000"]
    volumes: [./api:/app:ro]
    depends_on:
      migrate: { condition: service_completed_successfully }
volumes:
  pgdata:
