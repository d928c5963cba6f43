# The seed takes longer than the check allows.
services:
  db:
    image: mariadb:10.11
    container_name: shop-mariadb
    restart: unless-stopped
    environment: { MARIADB_DATABASE: shop, MARIADB_USER: shop, MARIADB_PASSWORD: secret }
    ports: ["8107:3306"]
    volumes:
      - ./mysql:/var/lib/mysql
      - ./conf.d:/etc/mysql/conf.d
      - ./initdb:/docker-entrypoint-initdb.d
    healthcheck:
      test: [CMD, mariadb-admin, ping, -h, 127.0.0.1]
      interval: 5s
      retries: 3
