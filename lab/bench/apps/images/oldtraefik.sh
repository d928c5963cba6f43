#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

micromamba create --yes --quiet --prefix "$tree/conda" --override-channels --channel conda-forge traefik=3.0.0
add_programs conda/bin/traefik
write_archive
