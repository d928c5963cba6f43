#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

micromamba create --yes --quiet --prefix "$tree/conda" --override-channels --channel conda-forge \
  docker-compose docker-buildx

# Compose needs buildx for a build with secrets, and finds it in the folder that DOCKER_CONFIG names. conda-forge's
# buildx calls itself v0.0.0, which Compose takes for too old, so the plugin reports the version of the package.
version=$(basename "$tree"/conda/conda-meta/docker-buildx-[0-9]*.json | cut -d- -f3)
plugin=$tree/conda/bin/cli-plugins/docker-buildx
mkdir -p "$(dirname "$plugin")"
cat > "$plugin" << END
#!/bin/sh
buildx=\$(dirname "\$0")/../docker-buildx
[ "\$1" = docker-cli-plugin-metadata ] || exec "\$buildx" "\$@"
"\$buildx" "\$1" | sed 's/v0.0.0+unknown/v$version/'
END
chmod +x "$plugin"
tar -c -h -f "$archive" -C "$tree/conda/bin" docker-compose docker-buildx cli-plugins
