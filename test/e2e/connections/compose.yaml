# The servers `db` and `redis` run on the worker, and their clients on the manager. For `locks`, it is the other way round.
x-manager: &manager { placement: { constraints: [node.role==manager] } }
x-worker: &worker { placement: { constraints: [node.role==worker] } }
x-app: &app
  init: true
  working_dir: /app
  volumes: [./app:/app:ro]
  environment: { PGUSER: postgres, PGPASSWORD: for-the-lab }
  deploy: *manager
x-postgres: &postgres
  image: postgres:15
  environment: { POSTGRES_PASSWORD: for-the-lab }

services:
  js: { <<: *app, image: "node:18", command: node clients.cjs }
  py: { <<: *app, image: "python:3.11", command: python3 clients.py }
  holder: { <<: *app, image: "node:18", command: node holder.cjs, deploy: *worker }
  untouched:
    <<: *app
    image: python:3.11
    command: sleep 1d
    deploy: { <<: *manager, labels: { everswarm.keepalive: "false" } }
  redis: { image: "redis:7", command: redis-server --appendonly yes, volumes: [queue:/data], deploy: *worker }
  db: { <<: *postgres, volumes: [data:/var/lib/postgresql/data], deploy: *worker }
  locks:
    <<: *postgres
    command: postgres -c max_connections=30
    volumes: [locks:/var/lib/postgresql/data]
    deploy: *manager

volumes:
  queue: { labels: { everswarm.size: 1G } }
  data: { labels: { everswarm.size: 1G } }
  locks: { labels: { everswarm.size: 1G } }
