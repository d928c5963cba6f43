services:
  web: { build: ., env_file: .env, ports: ["8080"], deploy: { labels: { everswarm.host: guestbook.example.com } } }
  db: { image: postgres:17, env_file: .env, volumes: [data:/var/lib/postgresql/data] }
volumes: { data: {} }
