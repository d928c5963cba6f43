import { ADDRESS_LABELS } from '../../../lib/base/names.ts';

export const SERVICE_NAME = 'verify';
/** Two tasks on two machines are enough: each is asked through the other machine. */
export const TASKS = 2;
/** Answers on each machine, through Swarm's routing mesh. */
export const PORT = 8080;
/** Answers only with the machine's own task. So the answer shows which target the load balancer has chosen. */
export const OWN_PORT = 8081;

/** A web server that answers with the hostname of its machine, which is the instance ID. */
const SERVER = `--mount type=bind,source=/etc/hostname,target=/www/index.html,readonly busybox httpd -f -p ${PORT} -h /www`;

/** What the run's machines execute. Simulated machines know these lines (`lab/machines/simulated/shell/script.ts`). */
export const SERVICE = {
  create: [
    `docker service create --detach --name ${SERVICE_NAME} --replicas ${TASKS} --replicas-max-per-node 1 ` +
      `--publish ${PORT}:${PORT} ${SERVER}`,
  ],
  /** Gives the service every host that no other service has. */
  open: [`docker service update --detach --label-add '${ADDRESS_LABELS.host}=*' ${SERVICE_NAME}`],
  createTargets: (machines: number) => [
    `docker service create --detach --name verify-targets --replicas ${machines} --replicas-max-per-node 1 ` +
      `--publish mode=host,published=${OWN_PORT},target=${PORT} ${SERVER}`,
  ],
  removeTargets: ['docker service rm verify-targets'],
  setAvailability: (node: string, availability: 'active' | 'drain') => [
    `docker node update --availability ${availability} ${node}`,
  ],
  /** Docker sets this to 1 in the network of published ports, but only if the kernel has loaded `ip_vs` by then. */
  readIpvs: ['nsenter --net=/var/run/docker/netns/ingress_sbox cat /proc/sys/net/ipv4/vs/expire_nodest_conn'],
  /** Several requests, because Swarm and load balancers send them to their targets in turn. */
  ask: (url: string) => [`for i in 1 2 3 4 5 6; do curl -s --max-time 2 ${url}; done | sort -u`],
} as const;
