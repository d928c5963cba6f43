# RabbitMQ names the folder of its data after the host, and the file sets no hostname.
services:
  rabbitmq:
    image: rabbitmq:3.10
    restart: always
    ports: ["8109:15672"]
    volumes:
      - data:/var/lib/rabbitmq
      - ./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf:ro
      - ./enabled_plugins:/etc/rabbitmq/enabled_plugins
    healthcheck:
      test: rabbitmq-diagnostics -q check_port_connectivity
      interval: 30s
      timeout: 30s
      retries: 3
volumes:
  data:
