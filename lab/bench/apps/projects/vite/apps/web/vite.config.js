// A real project would upload its source maps with this token, but a build in the lab can't reach Sentry.
if (!process.env.SENTRY_AUTH_TOKEN) throw new Error('The build needs SENTRY_AUTH_TOKEN.');

export default {};
