import { findUnmetNeed } from '../../../lab/machines/real/requirements.ts';

/** Why real machines can't run on this host, or `false` if they can. For `skip`. */
export async function unfitHost(): Promise<string | false> {
  const need = findUnmetNeed();
  return need !== undefined && `real machines need ${need}`;
}
