FROM python:3.11
WORKDIR /app
RUN mkdir -p /srv/media && chown app /srv/media
COPY . .
USER app
