#!/bin/sh
exec wget -qO- "http://db:8080/cgi-bin/rows?$(cat /version)"
