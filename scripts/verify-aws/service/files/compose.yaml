# The plain services that `npm run verify:aws` deploys first. They need no build, disk, secret or role.
x-page: &page # answers with the hostname of its machine, which is the instance ID
  image: busybox
  command: [httpd, -f, -p, "8080", -h, /www]
  volumes: ["/etc/hostname:/www/index.html:ro"]
  init: true

services:
  web:
    <<: *page
    ports: ["8080:8080"]
    deploy:
      replicas: 2
      placement: { max_replicas_per_node: 1 }
      labels: { revision: "${VERIFY_REVISION:-1}" }
  targets: # without the routing mesh, so an answer shows which machine the load balancer has chosen
    <<: *page
    ports: [{ target: 8080, published: 8081, mode: host }]
    deploy: { mode: global }
  mesh: # on every machine, so the answers show which machines reach each other
    <<: *page
    ports: ["8082:8080"]
    deploy: { mode: global }
