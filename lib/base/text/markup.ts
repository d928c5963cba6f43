const LOOK_ALIKES: Readonly<Record<string, string>> = { '<': '‹', '>': '›', '@': '＠', '](': '] (', '://': ': //' };

/** Disarms mentions and links in a text that may be posted to a chat, because the text can quote a worker's output. */
export function withoutMarkup(text: string): string {
  return text.replace(/[<>@]|\]\(|:\/\//g, (match) => LOOK_ALIKES[match] ?? '');
}
