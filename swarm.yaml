# yaml-language-server: $schema=./swarm.schema.json
# The spec of the Swarm. Change it and run `npx cdk deploy`. The controller then changes the machines to match it.

# The name of the cluster. AWS resources have it in the tag everswarm:cluster, and the stack is Everswarm-demo.
cluster: demo

# Registries with private images. The machines sign in by themselves; see docs/apps/images.md.
# registries: [ecr] # this account's ECR in this Region; others: { host: ghcr.io, secret: name-in-secrets-manager }

# A load balancer, on which services get web addresses; see docs/apps/addresses.md. It costs about $27 a month.
# ingress: { domain: example.com, zone: Z0123456789ABC } # the zone in Route 53; without a domain: {}

# The Swarm gets its own VPC, with a public subnet in each availability zone.
network:
  cidr: 10.42.0.0/16 # 65,536 addresses
  zones: 3 # with three zones, two managers survive the failure of a zone
  subnetMask: 24 # the subnets are 10.42.0.0/24, 10.42.1.0/24 and 10.42.2.0/24
  # overlay: { cidr: 10.128.0.0/9, subnetMask: 24 } # for the Swarm's networks; can't change after the first deployment

groups:
  # Managers store the state of the Swarm. A majority of them must work: two of three.
  managers:
    flavor: swarm-manager
    # The private addresses of the managers: 1, 3, 5 or 7, spread over the subnets. If a manager's machine fails, a new
    # machine gets its address and volume, and is the same member of the Swarm. You can add and remove addresses later.
    # Managers then join or leave one at a time, and a snapshot of a removed manager's volume is kept.
    allocation:
      logicalIds:
        - 10.42.0.10
        - 10.42.1.10
        - 10.42.2.10
    # workloads: true # false: services run only on workers
    # fallbackTypes: [t4g.medium, c6g.large] # launched only while EC2 has no t4g.small
    instanceType: t4g.small

  # Workers run the services. They have no fixed addresses: a new worker replaces one that fails.
  workers:
    flavor: swarm-worker
    allocation:
      size: 2 # or { min: 2, max: 20 }: as many as the services need; see docs/cluster/workers.md
    instanceType: t4g.small

    # Other settings of a group, with their defaults:
    # ami: ecs-optimized # contains Docker; amazon-linux-2023 and debian-12 install it at boot, which takes longer
    # volume: { sizeGiB: 30, type: gp3 } # the machine's root volume; for managers, the volume that they keep
    # engine: {} # for daemon.json, e.g. { registry-mirrors: [https://mirror.example.com] }
    # logs: docker # cloudwatch keeps what containers write when their machine is gone; see docs/apps/logs.md
    # sysctls: {} # kernel settings, e.g. { vm.max_map_count: 262144 }
    # initCommands: [] # run as root at the first boot, e.g. [mkdir -p /srv/cache]; never put secrets here
    # labels: {} # e.g. { disk: ssd }, for services with --constraint node.labels.disk==ssd; needs no new machines

    # How a rollout replaces machines after a change of a field that needs new ones, such as instanceType or ami:
    # update:
    #   maxSurge: 1 # additional machines during the rollout, as a number or a share of the group (25%); managers: 0
    #   maxUnavailable: 0 # machines that may be missing during the rollout; managers: 1
    #   healthySeconds: 15 # how long a new machine must be healthy before the next one is replaced; managers: 30
    #   timeout: 600 # the rollout fails if a new machine is not healthy after this many seconds
    #   onFailure: pause # or rollback, to the last configuration with which every machine was healthy
    #   refresh: 30d # the age at which the newest image replaces the pinned one; never keeps it
