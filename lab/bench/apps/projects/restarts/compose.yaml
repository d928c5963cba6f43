# The app crashes until its database is ready, and relies on its restarts.
services:
  app:
    image: node:18
    restart: on-failure
    working_dir: /app
    command: node server.cjs
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: secret }
    ports: ["8112:3000"]
    volumes: [.:/app]
    depends_on: [db]
  db:
    image: postgres:15
    restart: always
    environment: { POSTGRES_PASSWORD: secret }
    volumes:
      - db:/var/lib/postgresql/data
      - ./seed.sql:/docker-entrypoint-initdb.d/seed.sql
volumes:
  db:
