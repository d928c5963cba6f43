# Only the second version has a release step, because that needs Session Manager and the overlay network.
services:
  web:
    deploy:
      labels: { everswarm.release: sh /migrate.sh }
