/**
 * Names a service's stack for a command in a mail or in `status`, because a bare `deploy` or `rollback` would mean the
 * project's first stack. A manager's list has no stacks, so the reader gets a placeholder for a name like `shop_eu_db`.
 */
export function formatStackOperand(service: string): string {
  const [stack = '', ...rest] = service.split('_');
  return rest.length === 1 ? stack : 'STACK';
}
