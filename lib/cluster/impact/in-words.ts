import { shortList } from '../../base/text/few.ts';
import { shellWord } from '../../base/text/shell-words.ts';
import { findLaunchRemedy, parseLaunchErrorCode } from '../launches/launch-remedies.ts';
import type { ImpactLoss } from './impact.ts';

/** What a loss would cost, as a clause that fits after "because". */
export function describeLoss(loss: ImpactLoss): string {
  switch (loss.kind) {
    case 'launch-denied':
      return `EC2 would not launch the next machine (${loss.reason})`;
    case 'no-place':
      return `${loss.service} runs only on this machine, and no machine is known on which it could start again`;
    case 'no-room':
      return `a task of ${loss.rival} waits for room, and could take the room of ${loss.service} on the new machine`;
    case 'failed-update':
      return (
        `the new tasks of ${loss.service} have not started in its last update or restart, ` +
        `and only its old tasks on this machine work`
      );
    case 'missing-image':
      if (loss.isRefused) {
        return (
          `the registry of ${loss.image} refuses the cluster's credentials, ` +
          `so ${loss.service} could not start on another machine`
        );
      }
      return `the registry no longer has the image ${loss.image}, so ${loss.service} could not start on another machine`;
    case 'local-data':
      return `${describeData(loss)} would be lost`;
    case 'last-target':
      return `this machine is the only healthy target of ${loss.service} in the load balancer`;
    case 'last-proxy':
      return `visitors reach your sites only through the task of ${loss.service} on this machine`;
  }
}

/** Says how a person can prevent a loss, as an instruction. */
export function describeRemedy(loss: ImpactLoss): string {
  switch (loss.kind) {
    case 'launch-denied':
      return adviseOnLaunch(parseLaunchErrorCode(loss.reason));
    case 'no-place':
      return `give ${loss.service} another machine on which it may run`;
    case 'no-room':
      return `give ${loss.rival} fewer replicas or smaller reservations, or declare larger machines`;
    case 'failed-update':
      return `find the cause with "everswarm ps ${loss.service}", and deploy a version that starts`;
    case 'missing-image':
      if (loss.isRefused) return 'store a new access token in the secret that "registries" in swarm.yaml names';
      return `deploy ${loss.service} again, with an image that the registry has`;
    case 'local-data':
      return adviseOnData(loss);
    case 'last-target':
      return loss.movesWithTask
        ? `run ${loss.service} on a second manager`
        : 'find out why the other managers fail their health checks';
    case 'last-proxy':
      return `run ${loss.service} on a second machine, and add that machine to your DNS records`;
  }
}

type DataLoss = Extract<ImpactLoss, { readonly kind: 'local-data' }>;

function describeData({ volume, services, place }: DataLoss): string {
  const users = shortList(services);
  switch (place?.kind) {
    case undefined:
      return `the data that this machine has in the local volume ${volume}${users && ` of ${users}`}`;
    case 'task':
      return `the data that ${users} keeps in ${place.path} without a disk`;
    case 'stopped-task':
      return `the data that ${users} has left in ${place.path} of the stopped container ${place.container}`;
    case 'machine-folder':
      return `the database that ${users} keeps in this machine's folder ${place.folder}`;
    case 'saved':
      return `the files that a command has saved from a task to the local volume ${volume}`;
  }
}

function adviseOnData({ volume, place }: DataLoss): string {
  const giveUp = (owner: string) =>
    `or, if its data may be lost at any time, give the ${owner} the label "everswarm.data: disposable"`;
  switch (place?.kind) {
    case undefined:
      return `run "everswarm volumes keep ${volume}", ${giveUp('volume')}`;
    case 'task':
      return `run "everswarm volumes keep ${shellWord(volume)}", ${giveUp('service')}`;
    case 'stopped-task':
      return (
        `in "everswarm machine shell ${place.machine}", save the files with "sudo docker cp ${shellWord(volume)} ." ` +
        `if you need them, copy them off the machine, and run "sudo docker rm ${place.container}"`
      );
    case 'machine-folder':
      return `export the database and import it into a volume ("everswarm docs load-data"), ${giveUp('service')}`;
    case 'saved':
      return (
        `run "everswarm volumes keep ${volume} --from ${place.machine}", or, if the files may be lost, ` +
        `"sudo docker volume rm ${volume}" in "everswarm machine shell ${place.machine}"`
      );
  }
}

function adviseOnLaunch(code: string): string {
  if (code === 'UnauthorizedOperation') return 'allow "ec2:RunInstances" for the controller again';
  return findLaunchRemedy(code) ?? 'fix what EC2 objects to';
}

/** Messages name this many losses, so that they stay readable. */
export const MAX_NAMED_LOSSES = 3;

export function describeLosses(losses: readonly ImpactLoss[]): string {
  const named = losses.slice(0, MAX_NAMED_LOSSES).map(describeLoss).join(', and ');
  return losses.length <= MAX_NAMED_LOSSES ? named : `${named} (and ${losses.length - MAX_NAMED_LOSSES} more)`;
}
