#!/bin/sh
# A CGI program for busybox's httpd. POST adds an entry, and GET lists all entries.
set -eu
entries=/data/entries

if [ "$REQUEST_METHOD" = POST ]; then
  form=$(head -c "${CONTENT_LENGTH:-0}")
  text=$(httpd -d "${form#text=}" | tr '\r\n' '  ')
  printf '%s\n' "$text" >> "$entries"
  # Like a database, flush before answering, because a power cut loses what is only in the cache.
  sync "$entries" /data
  printf 'Status: 303 See Other\r\nLocation: /\r\n\r\n'
  exit
fi

printf 'Content-Type: text/html; charset=utf-8\r\n\r\n'
cat <<'HTML'
<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>Notes</title>
<style>
  :root { color-scheme: light dark; font: 18px/1.6 system-ui, sans-serif }
  body { max-width: 34rem; margin: 4rem auto; padding: 0 1rem }
  form { display: flex; gap: .5rem }
  input, button { font: inherit; padding: .3rem .8rem }
  input { flex: 1; min-width: 0 }
</style>
<h1>Notes</h1>
<p>These entries are on a disk that outlives its machine.</p>
<form method="post"><input name="text" aria-label="New entry" required autofocus><button>Add</button></form>
<ol>
HTML
if [ -e "$entries" ]; then sed 's/&/\&amp;/g; s/</\&lt;/g; s|.*|<li>&</li>|' "$entries"; fi
echo '</ol>'
