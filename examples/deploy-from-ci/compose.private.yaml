# Staging and previews are only for the team: `everswarm docs private`.
# everswarm deploy staging -f compose.yaml -f compose.private.yaml
services:
  web:
    deploy:
      labels:
        everswarm.host: !reset null
        everswarm.private-host: ${ADDRESS:-staging.shop.example.com}
        everswarm.key: ${TEAM_KEY} # from `openssl rand -hex 16`
