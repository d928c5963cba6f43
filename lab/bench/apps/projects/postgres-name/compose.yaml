# The check asks for the service's own name.
services:
  db:
    image: postgres:15
    restart: always
    command: postgres -c cluster_name=release-1
    shm_size: 128mb
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: secret }
    ports: ["8106:5432"]
    volumes: [./pgdata:/var/lib/postgresql/data]
    healthcheck:
      test: pg_isready -h db -U shop
      interval: 5s
      retries: 20
