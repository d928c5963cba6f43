# The app of `npm run demo`. It needs only busybox, because the lab's machines can't reach Docker Hub.
name: notes
services:
  web:
    image: busybox
    command: httpd -f -p 8080 -h /www
    init: true
    ports: ["8080"]
    volumes:
      - ./page.sh:/www/cgi-bin/index.cgi:ro
      - data:/data
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:8080/
      interval: 2s
      start_period: 1m
    deploy:
      labels:
        everswarm.host: "*"
      # The first leader is in another zone, so the demo also shows a site that outlasts an election.
      placement:
        constraints: [node.labels.zone==us-east-1b]
volumes:
  data:
