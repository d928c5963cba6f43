# Without RUN, a computer with any processor builds this.
FROM busybox AS db
COPY --chmod=755 rows.sh /www/cgi-bin/rows
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]

FROM busybox AS web
COPY migrate.sh version /
