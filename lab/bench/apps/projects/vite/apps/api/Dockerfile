FROM node:22-alpine
COPY apps/api /app
CMD ["node", "/app/server.js"]
