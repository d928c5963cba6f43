/** The widget's documentation in CloudWatch's dashboard editor: its answer to `{ "describe": true }`, as Markdown. */
export const DESCRIPTION = `## A Swarm that repairs itself

This widget shows one Everswarm cluster: first its services, with those in trouble at the top, then a map.
Each availability zone is a column with its managers and workers.
Below the map are the latest releases and repairs.

The buttons start a pass of the controller, pause it, resume it, or replace a machine.

### Widget parameters

There are no parameters, because the function belongs to one cluster.

### Permissions

To see the map, you need \`lambda:InvokeFunction\` on this function.
To press a button, you also need it on the function that the button calls.
`;
