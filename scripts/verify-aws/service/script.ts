// The names and numbers are those of `files/compose.yaml` and `../project/files/compose.yaml`.
export const PLAIN_STACK = 'plain';
export const PLAIN_SERVICE = `${PLAIN_STACK}_web`;
export const STACK = 'verify';
export const SERVICE_NAME = `${STACK}_web`;
export const DATABASE = `${STACK}_db`;
export const VOLUME = `${STACK}_data`;
/** Two tasks on two machines are enough: each is asked through the other machine. */
export const TASKS = 2;
/** Answers on each machine, through Swarm's routing mesh. */
export const PORT = 8080;
/** Answers only with the machine's own task. So the answer shows which target the load balancer has chosen. */
export const OWN_PORT = 8081;
/** Leads through the routing mesh to a service that has a task on each machine. */
export const MESH_PORT = 8082;

/** What the run's machines execute. */
export const SERVICE = {
  setAvailability: (node: string, availability: 'active' | 'drain') => [
    `docker node update --availability ${availability} ${node}`,
  ],
  /** Docker sets this to 1 in the network of published ports, but only if the kernel has loaded `ip_vs` by then. */
  readIpvs: ['nsenter --net=/var/run/docker/netns/ingress_sbox cat /proc/sys/net/ipv4/vs/expire_nodest_conn'],
  /** Runs a script, which has no single quotes, in each of the machine's tasks of a service. */
  inTasks: (service: string, script: string) => [
    `for id in $(docker ps -qf label=com.docker.swarm.service.name=${service}); do docker exec "$id" sh -c '${script}'; done`,
  ],
  /** Several requests, because Swarm and load balancers send them to their targets in turn. */
  ask: (url: string) => [`for i in 1 2 3 4 5 6; do curl -s --max-time 2 ${url}; done | sort -u`],
} as const;
