# Git tracks files in ./wp-content that the image unpacks there too.
services:
  wordpress:
    image: wordpress:6.1
    restart: unless-stopped
    depends_on: [db]
    ports: ["8102:80"]
    volumes:
      - ./wp-content:/var/www/html/wp-content
    environment:
      WORDPRESS_DB_HOST: db:3306
      WORDPRESS_DB_USER: blog
      WORDPRESS_DB_PASSWORD: blog
      WORDPRESS_DB_NAME: blog
  db:
    image: mariadb:10.11
    restart: unless-stopped
    volumes: [db:/var/lib/mysql]
    environment:
      MARIADB_DATABASE: blog
      MARIADB_USER: blog
      MARIADB_PASSWORD: blog
volumes:
  db:
