# WordPress has no volume but that of its image.
services:
  db:
    image: mariadb:10.11
    restart: always
    volumes:
      - db_data:/var/lib/mysql
    environment:
      - MARIADB_DATABASE=wordpress
      - MARIADB_USER=wordpress
      - MARIADB_PASSWORD=wordpress
    expose:
      - 3306
  wordpress:
    image: wordpress:6.1
    restart: always
    ports:
      - 8101:80
    environment:
      - WORDPRESS_DB_HOST=db
      - WORDPRESS_DB_USER=wordpress
      - WORDPRESS_DB_PASSWORD=wordpress
      - WORDPRESS_DB_NAME=wordpress
      - "WORDPRESS_CONFIG_EXTRA=header('X-Release: release-1');"
volumes:
  db_data:
