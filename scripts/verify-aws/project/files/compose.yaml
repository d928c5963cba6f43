# What `npm run verify:aws` deploys. It adds the files .env and image/version.
x-page: &page # answers with the hostname of its machine, which is the instance ID
  command: [httpd, -f, -p, "8080", -h, /www]
  volumes: ["/etc/hostname:/www/index.html:ro"]
  init: true

services:
  web:
    <<: *page
    build: { context: image, target: web }
    env_file: .env
    ports: ["8080:8080"]
    depends_on: { db: { condition: service_healthy } }
    deploy:
      replicas: 2
      placement: { max_replicas_per_node: 1 }
      labels:
        everswarm.host: "*"
        everswarm.role: verify
        everswarm.release: sh /migrate.sh
  db:
    build: { context: image, target: db }
    init: true
    volumes: ["data:/data"]
    healthcheck: { test: "wget -qO /dev/null http://127.0.0.1:8080/cgi-bin/rows", interval: 30s }
  targets: # without the routing mesh, so an answer shows which machine the load balancer has chosen
    <<: *page
    image: busybox
    ports: [{ target: 8080, published: 8081, mode: host }]
    deploy: { mode: global }

volumes:
  data:
    labels: { everswarm.size: "${VERIFY_SIZE:-1G}" }
