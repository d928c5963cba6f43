# Two services share one build, and three share the uploads.
x-app: &app
  build: ./app
  restart: unless-stopped
  env_file: app.env
  volumes: [media:/srv/media, ./logs:/srv/logs]
  depends_on:
    db: { condition: service_healthy }
    redis: { condition: service_started }

services:
  web:
    <<: *app
    command: sh -c "python shop.py migrate && python -m gunicorn shop:application --bind 0.0.0.0:8000"
    expose: [8000]
  worker:
    <<: *app
    command: python -m celery --app shop.queue worker --concurrency 1
  nginx:
    image: nginx:1.22
    restart: unless-stopped
    ports: ["8103:80"]
    volumes:
      - ./nginx.conf:/etc/nginx/conf.d/default.conf:ro
      - media:/srv/media:ro
      - ./cache:/var/cache/nginx
    depends_on: [web]
  db:
    image: postgres:15
    restart: unless-stopped
    env_file: app.env
    volumes: [postgres_data:/var/lib/postgresql/data/]
    healthcheck:
      test: pg_isready -h localhost -U $$POSTGRES_USER
      interval: 10s
      retries: 10
  redis:
    image: redis:7
    restart: unless-stopped

volumes:
  postgres_data:
  media:
