export const HELP = `The lab is an AWS region on this machine. Run Everswarm in it.

  npm run lab                            start the lab in the background (same as: npm run lab -- up)
  npm run lab -- <command> [options]

Commands
  up [--deploy [<folder>]]               start the lab; --deploy also deploys this project, or a folder's swarm.yaml
  env                                    point the AWS CLI, SDKs and npx cdk at the lab: eval "$(npm run -s lab -- env)"
  deploy [<folder>] [--template <cdk.out>] [--stack <name>]
                                         deploy a folder's swarm.yaml, or a synthesised stack [this project]
  ps                                     list instances, functions and queues
  kill <instance>...                     cut the power of machines
  freeze <instance>                      freeze a machine until its next boot, as a crashed kernel does
  cut <instance> <seconds>               cut the network of a machine for some time
  stop <instance>                        stop an instance, as the EC2 console does
  shell <instance> [-- <command>...]     open a shell on a machine, or run one command
  shell [-- <command>...]                the same on this computer, where the lab's domains then work
  backup                                 take all declared backups now, instead of at their time
  logs <function> [--follow]             print a function's log; a part of its name is enough
  console                                print the URLs of the dashboards
  events [--follow]                      print the events of the default event bus
  mail [--follow]                        print the e-mails that SNS has sent
  confirm                                click the link in each e-mail that asks for a confirmation
  chat <secret>                          run a chat, put its URL into the secret, and print its messages until Ctrl-C
  down                                   remove the lab, and everything that a crash left

<instance> is an id, a private address, or the unique beginning of an id, name or group.

Options
  --name <name>    name of the lab [default: lab]
  --port <port>    for up: port on 127.0.0.1; 0 picks a free one [default: 4566]
  --simulated      for up: use simulated machines even if real ones could run
  --docker <which> for up: Docker on real machines: oldest (20.10), recent (26.1) or newest (28.5) [default: recent]
  --pace <pace>    for up: how long EC2 takes: instant, or ec2 for the figures published for AWS [default: instant]
  --help           show this help

Real machines need Linux and root. Without them, the lab uses simulated machines.
Exit codes: 0 success, 1 failure, 2 wrong usage. "shell" returns the exit code of its command.`;
