#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

micromamba create --yes --quiet --prefix "$tree/conda" --override-channels --channel conda-forge docker-compose
tar -c -f "$archive" -C "$tree/conda/bin" docker-compose
