services:
  web:
    build: .
    ports: ["8080"]
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: $DB_PASSWORD }
    healthcheck: { test: "wget -qO- 127.0.0.1:8080/health", interval: 5s }
    depends_on: { db: { condition: service_healthy } }
    deploy:
      replicas: 2
      labels: { everswarm.host: guestbook.example.com, everswarm.release: node migrate.js }
  db:
    image: postgres:17
    environment: { POSTGRES_PASSWORD: $DB_PASSWORD }
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 5s }
    volumes: [data:/var/lib/postgresql/data]
volumes:
  data:
