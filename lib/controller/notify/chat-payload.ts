import { bodyOf, type NotifyMessage, shortened } from './message.ts';

/**
 * Slack can't escape its markup, so all but the command is plain text. `text` is for the phone's notification, and for
 * other chats that take Slack's format. A header has at most 150 characters, a section 3,000.
 */
export function slackPayload(message: NotifyMessage): object {
  const title = shortened(slackText(message.title), 150);
  const body = bodyOf(message, 3_000, slackText);
  const next = message.next === undefined ? [] : [`Next, run \`${message.next}\``];
  const plain = (text: string) => ({ type: 'plain_text', text, emoji: false });
  return {
    text: [title, body, ...next].join('\n'),
    mrkdwn: false,
    unfurl_links: false,
    blocks: [
      { type: 'header', text: plain(title) },
      { type: 'section', text: plain(body) },
      ...next.map((text) => ({ type: 'section', text: { type: 'mrkdwn', text, verbatim: true } })),
    ],
  };
}

/** Mentions and links begin with `<`. */
function slackText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}

const DISCORD_LENGTH = 2_000;
const SUPPRESS_EMBEDS = 1 << 2;

/** Source: https://discord.com/developers/docs/resources/webhook#execute-webhook */
export function discordPayload(message: NotifyMessage): object {
  const title = `**${discordText(message.title)}**\n`;
  const next = message.next === undefined ? '' : `\nNext, run \`${message.next}\``;
  const body = bodyOf(message, DISCORD_LENGTH - title.length - next.length, discordText);
  return { content: title + body + next, allowed_mentions: { parse: [] }, flags: SUPPRESS_EMBEDS };
}

/** Keeps only our own commands as code. */
function discordText(text: string): string {
  return text.replace(/`everswarm[\w .-]*`|[\\`*_~|<>[\]@]|^[#-]/g, (found) =>
    found.length > 1 ? found : `\\${found}`,
  );
}
