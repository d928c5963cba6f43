#!/bin/sh
# The database: adds the digit in the query as a row, and lists all rows.
mkdir -p /data/rows
case $QUERY_STRING in [0-9]) touch "/data/rows/$QUERY_STRING" && sync ;; esac
printf 'Content-Type: text/plain\r\n\r\n'
ls /data/rows
