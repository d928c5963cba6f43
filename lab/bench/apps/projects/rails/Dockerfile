FROM ruby:3.1-slim
WORKDIR /rails
ENV RAILS_ENV=production
COPY . .
RUN chmod +x bin/* && mkdir -p log tmp && chown rails db log tmp
USER rails
ENTRYPOINT ["/rails/bin/docker-entrypoint"]
EXPOSE 3000
CMD ["./bin/rails", "server"]
