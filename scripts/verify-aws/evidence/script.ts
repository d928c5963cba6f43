/** The check comes first, because any `docker` command would start a stopped engine through its socket. */
const IF_DOCKER_RUNS = 'systemctl is-active -q docker.service &&';
const JOURNAL = 'journalctl -b -q --no-pager --no-hostname -o short-iso';

/** What each machine is asked, with the most useful topic first. The commands only read, and have no single quotes. */
const COMMANDS = {
  versions: 'uname -srm; grep PRETTY_NAME /etc/os-release; dockerd --version',
  'failed or starting units': 'systemctl list-units --state=failed,activating --plain --no-legend',
  'journal of the boot': `${JOURNAL} -n 30 -u everswarm-boot.service -u "everswarm-install@*"; grep -H . /run/everswarm/boot`,
  'nodes and services': `${IF_DOCKER_RUNS} docker node ls 2> /dev/null && docker service ls`,
  'failed or waiting tasks':
    `${IF_DOCKER_RUNS} docker service ls -q 2> /dev/null | xargs -r docker service ps --no-trunc | ` +
    'grep -E "Failed|Rejected|Pending|Preparing|Starting" | sed -E "s/@sha256:[0-9a-f]+//"',
  'firewall rules that have blocked packets': 'iptables-save -c | grep -E "DROP|REJECT" | grep -vF "[0:0]"',
  'journal of Docker': `${JOURNAL} -n 500 -u docker.service | grep -v level=info`,
  'warnings of the kernel': 'dmesg --level=emerg,alert,crit,err,warn | tail -n 10',
};

const HEADING = '@@ ';
/** Keeps the last lines of a topic, because Systems Manager returns only the first 24,000 characters of all output. */
const LAST_LINES = `tr -s ' ' | cut -c 1-600 | tac | awk '(size += length + 1) < 2900' | tac`;

/** Each command has a timeout, so that a hanging engine doesn't hide the other topics. */
export const EVIDENCE_SCRIPT = Object.entries(COMMANDS).flatMap(([topic, command]) => [
  `echo '${HEADING}${topic}'`,
  `{ timeout 5 sh -c '${command}'; [ $? != 124 ] || echo 'no answer within 5 s'; } 2>&1 | ${LAST_LINES}`,
]);

export const SCRIPT_TOPICS = Object.keys(COMMANDS);

/** Splits the script's output into the text of each topic. */
export function parseTopics(output: string): ReadonlyMap<string, string> {
  const parts = `\n${output}`.split(`\n${HEADING}`).slice(1);
  return new Map(
    parts.map((part) => {
      const [topic = '', ...lines] = part.split('\n');
      return [topic, lines.join('\n')];
    }),
  );
}
