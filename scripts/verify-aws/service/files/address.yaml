# This is a file of its own, so that the services also run if AWS refuses the load balancer's rule.
services:
  web:
    deploy:
      labels: { everswarm.host: "*" }
