# Builds and deploys compose.yaml after each push to main. There is no key to keep: GitHub signs in to AWS by OIDC.
name: Deploy
on:
  push:
    branches: [main]
permissions:
  id-token: write # to sign in to AWS
  contents: read
concurrency: deploy # one deployment at a time
jobs:
  deploy:
    runs-on: ubuntu-24.04-arm # as the machines: a t4g.small has an ARM processor
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: aws-actions/configure-aws-credentials@v6
        with:
          role-to-assume: arn:aws:iam::123456789012:role/… # the output GitHubRole
          aws-region: eu-central-1
      - run: node .everswarm/run.mjs deploy shop --yes --rollback
        env:
          DB_PASSWORD: ${{ secrets.DB_PASSWORD }}
