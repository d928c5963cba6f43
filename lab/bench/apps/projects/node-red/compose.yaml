# Git tracks flows.json, which Node-RED replaces at each save. The image has the health check.
services:
  node-red:
    image: nodered/node-red:4.0
    restart: unless-stopped
    environment: [TZ=Europe/Amsterdam]
    ports: ["8104:1880"]
    volumes: [./data:/data]
