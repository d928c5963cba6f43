# Only Docker Compose reads this file. It can't give one port to two replicas.
services:
  web:
    ports: ["8115:3000"]
    deploy: { replicas: 1 }
