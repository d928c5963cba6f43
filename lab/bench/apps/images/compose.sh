#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

micromamba create --yes --quiet --prefix "$tree/conda" --override-channels --channel conda-forge \
  docker-compose docker-buildx
# Compose needs buildx for a build with secrets, and finds it in the folder that DOCKER_CONFIG names.
mkdir -p "$tree/programs/cli-plugins"
cp "$tree/conda/bin/docker-compose" "$tree/programs"
cp "$tree/conda/bin/docker-buildx" "$tree/programs/cli-plugins"
tar -c -f "$archive" -C "$tree/programs" docker-compose cli-plugins
