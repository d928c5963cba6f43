import { EverswarmError } from '../../base/errors.ts';

/** The command can't sign in to AWS, or its settings for the connection are invalid. */
export class SignInError extends EverswarmError {
  readonly code = 'SignIn';
  override readonly remedy: string;
  constructor(message: string, remedy: string) {
    super(message);
    this.name = 'SignInError';
    this.remedy = remedy;
  }
}
