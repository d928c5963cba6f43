# Git tracks redis.conf in the folder of the data, and the image runs chown on all files there.
services:
  redis:
    image: redis:7
    restart: always
    command: redis-server /data/redis.conf
    ports: ["8108:6379"]
    volumes: [./data:/data]
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 5s
