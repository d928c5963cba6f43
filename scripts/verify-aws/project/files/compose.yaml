# The full project of `npm run verify:aws`. It adds the files .env and image/version.
services:
  web:
    build: { context: image, target: web }
    command: [httpd, -f, -p, "8080", -h, /tmp]
    init: true
    env_file: .env
    depends_on: { db: { condition: service_healthy } }
    deploy:
      replicas: 2
      placement: { max_replicas_per_node: 1 }
      labels: { everswarm.role: verify }
  db:
    build: { context: image, target: db }
    init: true
    volumes: ["data:/data"]
    healthcheck: { test: "wget -qO /dev/null http://127.0.0.1:8080/cgi-bin/rows", interval: 30s }

volumes:
  data:
    labels: { everswarm.size: "${VERIFY_SIZE:-1G}" }
